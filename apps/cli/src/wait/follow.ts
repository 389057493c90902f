import type { DeploymentView } from '@skep/contract';
import { SwarmError, formatDurationMs, type ErrorCode } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { formatResult, formatRollback, formatTerm } from '../terminal/deployment-text.ts';
import { note, shortId } from '../terminal/output.ts';
import { ProgressLine } from '../terminal/progress-line.ts';
import { pollUntilDone } from './poll.ts';
import { ServiceReporter } from './service-reporter.ts';
import {
  changesOf,
  errorCodeOf,
  readVerdict,
  type Change,
  type ServiceTarget,
  type Verdict,
} from './verdict.ts';

/** The reason of a pending task can be outdated until the scheduler has seen the latest change. */
const REPAIR_MS = 3000;

export interface FollowOptions {
  readonly isQuiet: boolean;
  readonly limitMs: number | undefined;
}

interface Failure {
  readonly code: ErrorCode;
  readonly lines: readonly string[];
}

/**
 * Shows the progress of changed services until the managers report a result, or that a user must act. Only `limitMs`
 * ends the wait earlier.
 * @throws SwarmError with a one-line reason per service.
 */
export async function followChanges(
  connection: Connection,
  services: readonly ServiceTarget[],
  { isQuiet, limitMs }: FollowOptions,
): Promise<void> {
  const line = new ProgressLine(!isQuiet);
  const followers = changesOf(services).map((change) => new Follower(connection, change, line));
  const endMs = performance.now() + (limitMs ?? Infinity);
  try {
    await pollUntilDone({
      check: async () => {
        const isOver = await Promise.all(followers.map((follower) => follower.poll()));
        return isOver.every(Boolean) || performance.now() >= endMs ? true : undefined;
      },
      onOutage: ({ message }) => line.show(message),
      detachHint: 'The change continues; see "swarm deployment ls" and "swarm service ls".',
      limitMs,
    });
  } finally {
    line.clear();
  }
  const failures: Failure[] = [];
  for (const follower of followers) {
    failures.push(...(await follower.finish(limitMs)));
  }
  if (failures[0] !== undefined) {
    throw new SwarmError(failures[0].code, failures.flatMap(({ lines }) => lines).join('\n'));
  }
}

class Follower {
  readonly #connection: Connection;
  readonly #change: Change;
  readonly #line: ProgressLine;
  readonly #reporters: readonly ServiceReporter[];
  #verdict: Verdict = { state: 'inProgress', hasEnded: false, services: new Map() };
  #repairSinceMs: number | undefined;
  #isOver = false;

  constructor(connection: Connection, change: Change, line: ProgressLine) {
    this.#connection = connection;
    this.#change = change;
    this.#line = line;
    this.#reporters = change.services.map((target) => new ServiceReporter(connection, target, line));
  }

  /** Whether the rollback of the stack has replaced the services, so that their state says nothing about this change. */
  get #isReplaced(): boolean {
    return this.#verdict.deployment?.rollback?.deploymentId !== undefined;
  }

  /** Reads and shows the state once. Returns true when the wait is over. */
  async poll(): Promise<boolean> {
    if (this.#isOver) {
      return true;
    }
    this.#verdict = await readVerdict(this.#connection, this.#change);
    const { hasEnded, userAction, services, deployment } = this.#verdict;
    await Promise.all(
      this.#reporters.flatMap((reporter) => {
        const result = services.get(reporter.id);
        return result === undefined ? [] : reporter.report(result, this.#isReplaced);
      }),
    );
    if (deployment?.rollback?.scope === 'stack' && !hasEnded) {
      this.#line.show(formatRollback(deployment) ?? '');
    }
    const nowMs = performance.now();
    this.#repairSinceMs = userAction === 'repair' ? (this.#repairSinceMs ?? nowMs) : undefined;
    this.#isOver =
      hasEnded || (userAction !== undefined && nowMs - (this.#repairSinceMs ?? -Infinity) >= REPAIR_MS);
    return this.#isOver;
  }

  /** Prints the result. Returns the failure, if there is one. */
  async finish(limitMs: number | undefined): Promise<Failure[]> {
    const verdict = this.#verdict;
    const { deployment, state } = verdict;
    const isRemoved = verdict.isRemoved === true || this.#reporters.some((each) => each.isRemoved);
    const userAction = this.#isOver ? verdict.userAction : undefined;
    const code = errorCodeOf({ ...verdict, isRemoved, userAction }, this.#change);
    if (code === undefined) {
      this.#reporters.forEach((reporter) => reporter.noteNextStep());
      if (deployment !== undefined && state === 'live') {
        this.#line.end(`deployment ${shortId(deployment.id)}: live`);
      }
      return [];
    }
    if (verdict.isRemoved === true) {
      const lines = this.#change.services.map(({ spec }) => `service ${spec.name}: removed while waiting`);
      return [{ code, lines }];
    }
    const unfinished = this.#isOver ? 'not finished' : `timed out after ${formatDurationMs(limitMs ?? 0)}`;
    const reasons = new Map<ServiceReporter, string | undefined>();
    for (const reporter of this.#reporters) {
      reasons.set(reporter, await reporter.explain(unfinished, this.#isReplaced));
    }
    // Scripts read the reason from the last line, so the service that has failed first comes last.
    const isCause = ({ id }: ServiceReporter): number =>
      Number(verdict.services.get(id)?.failure !== undefined);
    const lines = this.#reporters
      .toSorted((a, b) => isCause(a) - isCause(b))
      .flatMap((reporter) => reasons.get(reporter) ?? []);
    const summary = deployment === undefined ? [] : summaryOf(deployment, lines.length > 0);
    if (lines.length > 0) {
      summary.forEach((text) => note(text));
    }
    return [{ code, lines: lines.length > 0 ? lines : summary }];
  }
}

/** Describes a deployment that has not become live. `isExplained` omits a cause that the services have shown. */
function summaryOf(deployment: DeploymentView, isExplained: boolean): string[] {
  const id = shortId(deployment.id);
  if (deployment.state === 'inProgress') {
    return [`deployment ${id} is still in progress; see "swarm deployment inspect --pretty ${id}"`];
  }
  return [formatRollback(deployment) ?? [], resultLine(deployment, isExplained)].flat();
}

export function resultLine(
  deployment: Pick<DeploymentView, 'id' | 'state' | 'failure'>,
  isExplained = false,
): string {
  const id = shortId(deployment.id);
  const isBrief = isExplained && deployment.failure?.retryUntilMs === undefined;
  const result = isBrief ? formatTerm(deployment.state) : formatResult(deployment);
  return `deployment ${id}: ${result} (see "swarm deployment logs ${id}")`;
}
