import { Mutex } from '@skep/io/concurrency';
import { DELAY_MAX_MS, resolvesWithin } from '@skep/io/timers';
import { SwarmError, formatDurationMs } from '@skep/kernel';
import { isDataDirectory } from '@skep/model';

import type { EngineContext } from '../context/engine-context.ts';
import { publishContainerEvent } from '../state/container-events.ts';
import { isAlive, type ContainerEntry } from '../state/container-record.ts';
import { isWithin, sourcesOf } from '../volume/copies/copy-names.ts';
import { unlessAborted } from '../volume/local/volume-gate.ts';
import type { ContainerLifecycle } from './lifecycle/container-lifecycle.ts';
import { freeze, thaw } from './process/control.ts';

/** The key of the ids of the frozen containers in the state database. */
const MARKER = 'frozen-containers';
/** How long aborted work gets to stop. The containers already run again by then. */
const WORK_STOP_MS = 5_000;

/** Freezes the containers of volumes, so that a snapshot reads the state of one instant. */
export class VolumeFreezer {
  readonly #context: EngineContext;
  readonly #lifecycle: ContainerLifecycle;
  /** Two snapshots can share a container, so they run one at a time. */
  readonly #mutex = new Mutex();
  readonly #closing = new AbortController();

  constructor(context: EngineContext, lifecycle: ContainerLifecycle) {
    this.#context = context;
    this.#lifecycle = lifecycle;
  }

  /** Thaws the containers that a crashed engine left frozen. */
  async recover(): Promise<void> {
    const ids = this.#context.db.load('meta').get(MARKER) as readonly string[] | undefined;
    if (ids !== undefined) {
      await this.#thaw(ids.flatMap((id) => this.#context.containers.find(id) ?? []));
    }
  }

  /** Aborts the current snapshot and returns when its containers run again. */
  async close(): Promise<void> {
    this.#closing.abort(new SwarmError('unavailable', 'the snapshot was aborted because swarmd is stopping'));
    await this.#mutex.idle();
  }

  /**
   * Runs `work` while no container can write to the volumes.
   * @throws SwarmError `deadline_exceeded` after `timeoutMs`, `unavailable` if a container is stopped or unpaused meanwhile.
   */
  whileFrozen<T>(
    names: readonly string[],
    timeoutMs: number,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<{ readonly value: T; readonly frozenMs: number }> {
    return this.#mutex.run(async () => {
      const abort = new AbortController();
      const signal = AbortSignal.any([abort.signal, this.#closing.signal]);
      const expire = (): void => {
        abort.abort(timeoutError(names, timeoutMs));
      };
      const timer = setTimeout(expire, Math.min(timeoutMs, DELAY_MAX_MS));
      const unsubscribe = this.#abortOnThaw(names, abort);
      let working: Promise<T> | undefined;
      try {
        return await this.#context.volumes.gate.block(names, signal, () =>
          this.#freezeAndRun(names, signal, () => (working = work(signal))),
        );
      } finally {
        clearTimeout(timer);
        unsubscribe();
        await resolvesWithin(Promise.allSettled([working]), WORK_STOP_MS);
      }
    });
  }

  async #freezeAndRun<T>(
    names: readonly string[],
    signal: AbortSignal,
    work: () => Promise<T>,
  ): Promise<{ readonly value: T; readonly frozenMs: number }> {
    const { containers, db, volumes } = this.#context;
    for (const name of names.filter((each) => !isDataDirectory(each))) {
      await volumes.inspect(name);
    }
    const running = containers
      .list()
      .filter((entry) => entry.record.state.status === 'running' && mountsAny(entry, names));
    if (running.length === 0) {
      return { value: await unlessAborted(work(), signal), frozenMs: 0 };
    }
    const ids = running.map(({ record }) => record.id);
    await db.put('meta', MARKER, ids);
    const frozen: ContainerEntry[] = [];
    const startedAtMs = performance.now();
    try {
      const freezes = running.map((entry) => this.#freeze(entry, frozen));
      // Every attempt must have ended before the thaw.
      await Promise.allSettled(freezes);
      await Promise.all(freezes);
      signal.throwIfAborted();
      const value = await unlessAborted(work(), signal);
      return { value, frozenMs: Math.round(performance.now() - startedAtMs) };
    } finally {
      await this.#thaw(frozen);
    }
  }

  #freeze(entry: ContainerEntry, frozen: ContainerEntry[]): Promise<void> {
    return this.#lifecycle.exclusive(entry, async () => {
      if (entry.record.state.status === 'running') {
        frozen.push(entry);
        await freeze(this.#context, entry);
        publishContainerEvent(this.#context, entry, 'pause');
      }
    });
  }

  /** Never rejects. After a failure the marker stays, so the next start of the engine tries again. */
  async #thaw(entries: readonly ContainerEntry[]): Promise<void> {
    const thawOne = async (entry: ContainerEntry): Promise<void> => {
      const { status } = entry.record.state;
      if (isAlive(status)) {
        // The status is `running` if the engine crashed between the freeze and its record.
        await thaw(this.#context, entry);
      }
      if (status === 'paused') {
        publishContainerEvent(this.#context, entry, 'unpause');
      }
    };
    const thaws = entries.map((entry) => this.#lifecycle.exclusive(entry, () => thawOne(entry)));
    try {
      await Promise.allSettled(thaws);
      await Promise.all(thaws);
      await this.#context.db.remove('meta', MARKER);
    } catch (err) {
      this.#context.log.error({ err }, 'failed to thaw containers after a snapshot');
    }
  }

  /** A container that is stopped or unpaused can write again, which invalidates the snapshot. */
  #abortOnThaw(names: readonly string[], abort: AbortController): () => void {
    return this.#context.events.subscribe(({ kind, action, actorId }) => {
      const entry = kind === 'container' ? this.#context.containers.find(actorId) : undefined;
      if (entry === undefined || !mountsAny(entry, names)) {
        return;
      }
      const { name, state } = entry.record;
      if (action === 'unpause' || (action === 'kill' && state.isStoppedByUser)) {
        const what = action === 'kill' ? 'stopped' : 'unpaused';
        abort.abort(new SwarmError('unavailable', `container ${name} was ${what} during the snapshot`));
      }
    });
  }
}

function mountsAny({ record }: ContainerEntry, names: readonly string[]): boolean {
  return sourcesOf(record.mounts).some((source) => names.some((name) => isWithin(source, name)));
}

function timeoutError(names: readonly string[], timeoutMs: number): SwarmError {
  return new SwarmError(
    'deadline_exceeded',
    `the snapshot of ${names.join(', ')} did not finish within the freeze timeout of ${formatDurationMs(timeoutMs)}; ` +
      'raise it with the label skep.backup.freeze-timeout',
  );
}
