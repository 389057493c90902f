import { resolvesWithin } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import { isDataDirectory } from '@skep/model';

import { TASK_ID_LABEL } from '../../api/task-label.ts';
import type { ContainerRecord } from '../../state/container-record.ts';
import { isWithin, sourcesOf } from './copy-names.ts';
import { describeStale, type CopyState } from './copy-state.ts';
import { advanced, type CheckedCopy, type CopyTracker } from './copy-tracker.ts';

/** How long a slow disk may delay the report of a container's exit. */
const EXIT_WAIT_MS = 2_000;

const writableSources = ({ mounts }: ContainerRecord): string[] =>
  sourcesOf(mounts.filter(({ isReadOnly }) => !isReadOnly));

/** Follows the containers that write to each copy, and keeps tasks from starting on a stale or missing one. */
export class CopyWriters {
  readonly #copies: CopyTracker;
  readonly #directories: () => readonly string[];
  /** The writable mount sources of the running containers, by container ID. */
  readonly #running = new Map<string, readonly string[]>();
  /** The claims of the tasks that are starting, by task ID. */
  readonly #fenced = new Map<string, readonly string[]>();

  constructor(copies: CopyTracker, directories: () => readonly string[]) {
    this.#copies = copies;
    this.#directories = directories;
  }

  has(name: string): boolean {
    return [...this.#running.values()].some((sources) => sources.some((source) => isWithin(source, name)));
  }

  /** The copies that have a running writer. */
  names(): string[] {
    return this.#copiesOf([...this.#running.values()].flat());
  }

  /**
   * Runs a step of a task if its claims are usable. A container that the step starts checks them again.
   * @throws SwarmError `failed_precondition` with the detail `isFenced`.
   */
  async fence<T>(taskId: string, claims: readonly string[], step: () => Promise<T>): Promise<T> {
    for (const name of claims) {
      assertUsable(name, await this.#copies.update(name));
    }
    this.#fenced.set(taskId, claims);
    try {
      return await step();
    } finally {
      this.#fenced.delete(taskId);
    }
  }

  /** Starts a new generation of each copy on which the container is the first writer. */
  async starting(record: ContainerRecord): Promise<void> {
    const claims = this.#fenced.get(record.config.labels?.[TASK_ID_LABEL] ?? '') ?? [];
    const written = this.#copiesOf(writableSources(record));
    const updates = [...new Set([...claims, ...written])].map((name) => {
      const change = (copy: CheckedCopy): CopyState => {
        assertUsable(name, claims.includes(name) ? copy : undefined);
        if (!written.includes(name)) {
          return copy.state;
        }
        const isFirst = !this.has(name);
        // Under the lock of the copy, so that only one of several concurrent starts is the first.
        this.#running.set(record.id, [...(this.#running.get(record.id) ?? []), name]);
        return isFirst ? advanced(copy.state) : copy.state;
      };
      return this.#copies.update(name, { change });
    });
    await Promise.allSettled(updates);
    this.adopt(record);
    await Promise.all(updates).catch((error: unknown) => {
      this.#running.delete(record.id);
      throw error;
    });
  }

  /** Registers a container that is already running. */
  adopt(record: ContainerRecord): void {
    const sources = writableSources(record);
    if (sources.length > 0) {
      this.#running.set(record.id, sources);
    }
  }

  /** Records whether the container has left data behind. Never rejects. */
  async stopped(containerId: string): Promise<void> {
    const sources = this.#running.get(containerId);
    if (sources !== undefined) {
      const updates = this.#copiesOf(sources).map((name) => this.#copies.update(name));
      const done = Promise.allSettled(updates).then(
        () => this.#running.get(containerId) === sources && this.#running.delete(containerId),
      );
      await resolvesWithin(done, EXIT_WAIT_MS);
    }
  }

  #copiesOf(sources: readonly string[]): string[] {
    return [
      ...new Set(sources.filter((source) => !isDataDirectory(source) && this.#copies.isTracked(source))),
      ...this.#directories().filter((name) => sources.some((source) => isWithin(source, name))),
    ];
  }
}

function assertUsable(name: string, copy: CheckedCopy | undefined): void {
  const isShared = isDataDirectory(name) && copy?.state.identity?.isNetwork === true;
  const problem = copy && ((isShared ? undefined : describeStale(name, copy.state)) ?? copy.problem);
  if (problem !== undefined) {
    throw new SwarmError('failed_precondition', problem, { details: { isFenced: true } });
  }
}
