import { rmSync, statSync, watch } from 'node:fs';
import { join } from 'node:path';

import type { ContainerEntry, RunState } from '../state/container-record.ts';
import type { EngineContext } from '../state/engine-context.ts';
import { publishContainerEvent } from './container-creator.ts';

const OOM_FILE = 'oom';
/** conmon can create the file several times for one kill. */
const DEBOUNCE_MS = 100;
/** A failure this soon after an OOM kill counts as its consequence, such as a shell that lost its command. */
const CONSEQUENCE_MS = 5000;
const KILLED_EXIT_CODE = 137;

/**
 * Reports the OOM kills in running containers. conmon subscribes to the cgroup's events (v1 and v2) and creates a file in
 * the bundle, also while swarmd is down. The monitor watches for that file with inotify and removes it to see the next kill.
 */
export class OomMonitor {
  readonly #context: EngineContext;
  readonly #stops = new Map<string, () => void>();

  constructor(context: EngineContext) {
    this.#context = context;
  }

  /** Starts watching a container that was started or adopted. */
  start(entry: ContainerEntry): void {
    const { id } = entry.record;
    this.stop(id);
    const warn = (err: unknown): void => {
      this.#context.log.warn({ err, containerId: id }, 'OOM monitoring failed');
    };
    let timer: NodeJS.Timeout | undefined;
    const schedule = (): void => {
      timer ??= setTimeout(() => {
        timer = undefined;
        this.#check(entry).catch(warn);
      }, DEBOUNCE_MS).unref();
    };
    try {
      const watcher = watch(this.#context.paths.container(id).bundle, { persistent: false }, (_, name) => {
        if (name === OOM_FILE) {
          schedule();
        }
      });
      watcher.on('error', warn);
      this.#stops.set(id, () => {
        clearTimeout(timer);
        watcher.close();
      });
      schedule();
    } catch (error: unknown) {
      // The kill is then reported when the container exits.
      warn(error);
    }
  }

  stop(containerId: string): void {
    this.#stops.get(containerId)?.();
    this.#stops.delete(containerId);
  }

  close(): void {
    for (const id of [...this.#stops.keys()]) {
      this.stop(id);
    }
  }

  async #check(entry: ContainerEntry): Promise<void> {
    const { containers, exits } = this.#context;
    const oomAtMs = unreportedOomMs(this.#context, entry);
    // After the exit, the lifecycle reports the kill together with the exit.
    if (oomAtMs !== undefined && exits.read(entry.record.id) === undefined) {
      rmSync(oomPath(this.#context, entry), { force: true });
      const saved = containers.updateState(entry, { isOomKilled: true, oomAtMs });
      publishContainerEvent(this.#context, entry, 'oom');
      await saved;
    }
  }
}

function oomPath(context: EngineContext, { record }: ContainerEntry): string {
  return join(context.paths.container(record.id).bundle, OOM_FILE);
}

/** Returns the time of the first OOM kill that has no event yet. */
export function unreportedOomMs(context: EngineContext, entry: ContainerEntry): number | undefined {
  return statSync(oomPath(context, entry), { throwIfNoEntry: false })?.mtimeMs;
}

/** Decides whether a run had an OOM kill, and whether its exit is unrelated to that kill. */
export function oomStateAtExit(
  state: Pick<RunState, 'isOomKilled' | 'oomAtMs'>,
  { exitCode, finishedAtMs }: Pick<RunState, 'exitCode' | 'finishedAtMs'>,
  unreportedMs: number | undefined,
): { readonly isOomKilled: boolean; readonly hasSurvivedOom: boolean } {
  const oomAtMs = unreportedMs ?? (state.isOomKilled ? state.oomAtMs : undefined);
  if (oomAtMs === undefined) {
    return { isOomKilled: false, hasSurvivedOom: false };
  }
  // While swarmd is down, the file keeps the time of the first kill.
  const mayBeLaterKill = unreportedMs !== undefined && exitCode === KILLED_EXIT_CODE;
  const isCause = exitCode !== 0 && (mayBeLaterKill || finishedAtMs - oomAtMs <= CONSEQUENCE_MS);
  return { isOomKilled: true, hasSurvivedOom: !isCause };
}
