import { setTimeout as delay } from 'node:timers/promises';

import { LINEARIZABLE } from '@skep/contract';
import { ERROR_MAPPINGS, SwarmError, isSwarmError, type ErrorCode } from '@skep/kernel';
import type { Node } from '@skep/model';

import type { Connection } from '../connection/connection.ts';
import { note } from '../output.ts';
import { terminalReader } from '../terminal-reader.ts';
import { judge, type Asked, type Facts, type Verdict } from './judge.ts';
import { lastLines } from './last-lines.ts';
import { failedDependency, partialRollback, type Observed } from './outcome.ts';
import { Patience } from './patience.ts';
import { ProgressLine } from './progress-line.ts';
import { tell, type Telling } from './trouble.ts';
import { volumeWaitOf } from './volume-wait.ts';

const POLL_MS = 250;
/** A service has converged once it is stable for this long. After a crash loop it takes longer. */
const STABLE_MS = 1500;
const STABLE_SHAKY_MS = 15_000;
/** Long enough for a leader election. */
const OUTAGE_MS = 30_000;
/** The reason of a pending task can be outdated until the scheduler has seen the latest change. */
const BLOCKED_MS = 3000;

export interface ConvergeOptions {
  readonly isQuiet: boolean;
  readonly limitMs: number | undefined;
}

interface Failure {
  readonly code: ErrorCode;
  readonly message: string;
  /** A dependency failed: the wait for all other services ends too. */
  readonly isBlocked?: boolean;
}

/**
 * Shows the progress of services until all have converged and are stable.
 * @throws SwarmError with a one-line reason per service: a paused or rolled back update, an exhausted restart policy, a
 * crash loop, a failed dependency, or a timeout (`deadline_exceeded`).
 */
export async function converge(
  connection: Connection,
  services: readonly Asked[],
  { isQuiet, limitMs }: ConvergeOptions,
): Promise<void> {
  const line = new ProgressLine(!isQuiet);
  const waits = services.map((asked) => new Wait(connection, asked, { line, limitMs }));
  const failures = new Map<string, Failure>();
  const isBlocked = (): boolean => [...failures.values()].some((failure) => failure.isBlocked === true);
  let left = waits;
  while (left.length > 0 && !isBlocked()) {
    const failed = new Set(failures.keys());
    const results = await Promise.all(left.map(async (wait) => [wait, await wait.look(failed)] as const));
    for (const [{ name }, result] of results) {
      if (typeof result === 'object') {
        failures.set(name, result);
      }
    }
    left = results.flatMap(([wait, result]) => (result === 'waiting' ? wait : []));
    if (left.length > 0) {
      await delay(POLL_MS);
    }
  }
  line.clear();
  const [first] = failures.values();
  if (first !== undefined) {
    const lines = [
      ...[...failures.values()].map(({ message }) => message),
      ...(await Promise.all(left.map((wait) => wait.abandon()))).flat(),
      partialRollback(waits.flatMap(({ observed }) => observed ?? [])) ?? [],
    ];
    throw new SwarmError(isBlocked() ? 'failed_precondition' : first.code, lines.flat().join('\n'));
  }
}

function blockedFailure(name: string, reason: string): Failure {
  return { code: 'failed_precondition', message: `service ${name}: ${reason}`, isBlocked: true };
}

/** Tracks the convergence of one service. */
class Wait {
  readonly #connection: Connection;
  readonly #asked: Asked;
  readonly #line: ProgressLine;
  readonly #patience: Patience;
  #thereSinceMs: number | undefined;
  #blockedSinceMs: number | undefined;
  #observed: Observed | undefined;
  #verdict: Verdict | undefined;
  #heardMs = performance.now();
  /** Fetched once, for the node names in messages. */
  #nodes: readonly Node[] | undefined;

  constructor(
    connection: Connection,
    asked: Asked,
    { line, limitMs }: { readonly line: ProgressLine; readonly limitMs: number | undefined },
  ) {
    this.#connection = connection;
    this.#asked = asked;
    this.#line = line;
    this.#patience = new Patience(limitMs, performance.now());
  }

  get name(): string {
    return this.#asked.spec.name;
  }

  get observed(): Observed | undefined {
    return this.#observed;
  }

  /** Describes a service whose wait was aborted. */
  async abandon(): Promise<string[]> {
    const verdict = this.#verdict;
    if (verdict?.state !== 'waiting') {
      return [];
    }
    await this.#showLastLines(verdict);
    const cause = verdict.trouble === undefined ? verdict.blocked : tell(verdict.trouble, this.#telling());
    return [
      `service ${this.name}: not finished: ${verdict.text}${cause === undefined ? '' : `  (${cause})`}`,
    ];
  }

  /** Polls the service once. `failed` names the services of the same change that have failed. */
  async look(failed: ReadonlySet<string>): Promise<'there' | 'waiting' | Failure> {
    const nowMs = performance.now();
    let facts: Facts;
    try {
      facts = await this.#facts();
      this.#heardMs = nowMs;
    } catch (error) {
      return this.#onSilence(error, nowMs);
    }
    const verdict = judge(this.#asked, facts);
    const { name } = this.#asked.spec;
    this.#verdict = verdict;
    this.#observed = { asked: this.#asked, view: facts.view, tasks: facts.tasks };
    if (verdict.state === 'failed') {
      await this.#showLastLines(verdict);
      return { code: verdict.code, message: `service ${name}: ${verdict.reason}` };
    }
    if (verdict.state === 'there') {
      this.#thereSinceMs ??= nowMs;
      if (nowMs - this.#thereSinceMs >= (verdict.isShaky ? STABLE_SHAKY_MS : STABLE_MS)) {
        this.#line.end(`${name}: converged, ${verdict.text}`);
        return 'there';
      }
    } else {
      this.#thereSinceMs = undefined;
      const dependency = failedDependency(this.#observed, failed);
      if (dependency !== undefined) {
        return blockedFailure(
          name,
          verdict.blocked ?? `The update is blocked by ${dependency}, which failed.`,
        );
      }
    }
    return this.#wait(verdict, verdict.state === 'waiting' ? volumeWaitOf(facts.tasks) : undefined, nowMs);
  }

  async #wait(
    verdict: Exclude<Verdict, { state: 'failed' }>,
    volume: ReturnType<typeof volumeWaitOf>,
    nowMs: number,
  ): Promise<'waiting' | Failure> {
    const { name, mode } = this.#asked.spec;
    const own = verdict.state === 'waiting' ? verdict.trouble : undefined;
    const trouble = volume === undefined ? own : ({ kind: 'waits', task: volume.task } as const);
    const cause = trouble === undefined ? '' : tell(trouble, this.#telling());
    const reason = cause === '' ? '' : `  (${cause})`;
    this.#line.show(`${name}: ${verdict.text}${reason}`, name);
    const blocked = verdict.state === 'waiting' ? verdict.blocked : undefined;
    if (this.#staysBlocked(blocked !== undefined || volume?.isBlocked === true, nowMs)) {
      return blocked === undefined
        ? { code: 'failed_precondition', message: `service ${name}: ${cause} (see "swarm why ${name}")` }
        : blockedFailure(name, blocked);
    }
    const isAtWork = volume !== undefined || (mode.type.endsWith('-job') && trouble === undefined);
    const over = this.#patience.isOver(verdict.text, { hasReason: trouble !== undefined, isAtWork }, nowMs);
    if (over === undefined) {
      return 'waiting';
    }
    await this.#showLastLines(verdict);
    return { code: 'deadline_exceeded', message: `service ${name}: ${over}: ${verdict.text}${reason}` };
  }

  #staysBlocked(isBlocked: boolean, nowMs: number): boolean {
    this.#blockedSinceMs = isBlocked ? (this.#blockedSinceMs ?? nowMs) : undefined;
    return nowMs - (this.#blockedSinceMs ?? nowMs) >= BLOCKED_MS;
  }

  /** Tolerates a short outage. A removed service is a failure. */
  #onSilence(error: unknown, nowMs: number): 'waiting' | Failure {
    if (isSwarmError(error) && error.code === 'not_found') {
      return { code: 'not_found', message: `service ${this.#asked.spec.name}: removed while waiting` };
    }
    if (isSwarmError(error) && ERROR_MAPPINGS[error.code].isRetryable && nowMs - this.#heardMs < OUTAGE_MS) {
      return 'waiting';
    }
    throw error;
  }

  async #facts(): Promise<Facts> {
    const { client } = this.#connection;
    const { id } = this.#asked;
    const [view, tasks] = await Promise.all([
      client.call('getService', { params: { service: id }, headers: LINEARIZABLE }),
      client.call('listTasks', { query: { service: [id], limit: 10_000 }, headers: LINEARIZABLE }),
    ]);
    const isStopping = tasks.items.some(
      ({ status, desiredState }) => status.state === 'running' && desiredState !== 'running',
    );
    const nodes = isStopping ? await client.call('listNodes', { query: { state: 'down' } }) : { items: [] };
    const nodesAway = new Set(nodes.items.map((node) => node.id));
    this.#nodes ??= await client.call('listNodes', {}).then(
      ({ items }) => items,
      () => undefined,
    );
    return { view, tasks: tasks.items, nodesAway, nowMs: Date.now(), telling: this.#telling() };
  }

  #telling(): Telling {
    const nodeOf = (id: string): Node | undefined => this.#nodes?.find((node) => node.id === id);
    return { reader: terminalReader(Date.now()), nodeOf };
  }

  /** Prints the last log lines of the failing task, which often contain the only explanation. */
  async #showLastLines(verdict: Verdict): Promise<void> {
    const trouble = verdict.state === 'there' ? undefined : verdict.trouble;
    const lines = trouble === undefined ? [] : await lastLines(this.#connection, trouble.task);
    if (lines.length > 0) {
      this.#line.clear();
      note(`${this.#asked.spec.name}: ${this.#telling().reader.texts.labels.lines}`);
      lines.forEach((text) => note(`  ${text}`));
    }
  }
}
