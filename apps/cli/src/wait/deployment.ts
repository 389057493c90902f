import { LINEARIZABLE, type DeploymentView } from '@skep/contract';
import { SwarmError, isSwarmError } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { formatResult, formatTerm } from '../terminal/deployment-text.ts';
import { note, noteWarnings, shortId } from '../terminal/output.ts';
import { ProgressLine } from '../terminal/progress-line.ts';
import type { ConvergeOptions } from './converge.ts';
import { pollUntilDone } from './poll.ts';

/** A client can see a failed task before the leader has recorded the result. */
const RECORD_DELAY_MS = 3000;
/** The time that the wait for the tasks gets to explain a failure. */
const EXPLAIN_MS = 5000;

type Result = Pick<DeploymentView, 'id' | 'state' | 'liveAtMs' | 'failure'>;

/** Returns a check for whether all the deployments have failed, so that a hanging task need not be waited for. */
export function watchFailure(
  { client }: Pick<Connection, 'client'>,
  ids: readonly string[],
): () => Promise<boolean> {
  let undecidedAtMs = performance.now();
  return async () => {
    for (const deployment of ids) {
      // The wait for the tasks reports an outage.
      const item = await client.call('getDeployment', { params: { deployment } }).catch(() => undefined);
      if (item?.failure === undefined) {
        undecidedAtMs = performance.now();
        break;
      }
    }
    return performance.now() - undecidedAtMs >= EXPLAIN_MS;
  };
}

/**
 * Waits for the results of deployments, which decide the exit code. `progress` is the wait for their tasks: it shows
 * the progress, explains a failure, and ends a wait that stalls.
 */
export async function waitForDeployments(
  { client }: Pick<Connection, 'client'>,
  ids: readonly string[],
  progress: Promise<unknown>,
  { isQuiet, limitMs }: ConvergeOptions,
): Promise<void> {
  const startedMs = performance.now();
  const observed = await progress.then(
    (result) => (result === 'awaitingPromotion' ? result : undefined),
    (error: unknown) => {
      if (
        isSwarmError(error) &&
        ['failed_precondition', 'version_conflict', 'deadline_exceeded'].includes(error.code)
      ) {
        return error;
      }
      throw error;
    },
  );
  if (observed === 'awaitingPromotion') {
    return;
  }
  const graceMs = observed?.code === 'deadline_exceeded' ? 0 : RECORD_DELAY_MS;
  const endMs = observed === undefined ? startedMs + (limitMs ?? Infinity) : performance.now() + graceMs;
  const line = new ProgressLine(!isQuiet);
  const errors: SwarmError[] = [];
  for (const id of ids) {
    const result = await pollUntilDone({
      check: async () => {
        const item = await client.call('getDeployment', {
          params: { deployment: id },
          headers: LINEARIZABLE,
        });
        if (item.state !== 'inProgress' || performance.now() >= endMs) {
          return item;
        }
        if (observed === undefined) {
          line.show(`deployment ${shortId(id)}: monitoring the new tasks`);
        }
        return undefined;
      },
      onOutage: ({ message }) => line.show(message),
      detachHint: `The deployment continues; see "swarm deployment inspect --pretty ${shortId(id)}".`,
    });
    line.clear();
    const error = deploymentError(result, observed);
    if (error === undefined) {
      line.end(`deployment ${shortId(id)}: live`);
    } else {
      errors.push(error);
    }
  }
  const [first] = errors;
  if (first !== undefined) {
    const result = errors.map(({ message }) => message).join('\n');
    if (observed?.code !== first.code) {
      throw new SwarmError(first.code, observed === undefined ? result : `${observed.message}\n${result}`);
    }
    // Scripts read the reason from the last line.
    note(result);
    throw observed;
  }
  noteWarnings(observed?.message.split('\n'));
}

/** Returns the error for a deployment that has not become live. `observed` is what the client has seen of its tasks. */
export function deploymentError(result: Result, observed?: SwarmError): SwarmError | undefined {
  const { state, liveAtMs } = result;
  const id = shortId(result.id);
  if (liveAtMs !== undefined) {
    return undefined;
  }
  if (state === 'inProgress') {
    const message = `deployment ${id} is still in progress; see "swarm deployment inspect --pretty ${id}"`;
    return new SwarmError(observed?.code ?? 'deadline_exceeded', message);
  }
  const isExplained = observed?.code === 'failed_precondition' && result.failure?.retryUntilMs === undefined;
  return new SwarmError(
    state === 'superseded' ? 'version_conflict' : 'failed_precondition',
    `deployment ${id}: ${isExplained ? formatTerm(state) : formatResult(result)} (see "swarm deployment logs ${id}")`,
  );
}
