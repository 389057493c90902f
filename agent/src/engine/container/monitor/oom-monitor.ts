import { rmSync, statSync, watch } from 'node:fs';
import { join } from 'node:path';

import { isErrno } from '@skep/io/fs';
import { cgroupsPathOf, type EngineContext } from '../../context/engine-context.ts';
import { cgroupDirectory } from '../../runtime/cgroup-host.ts';
import { readOomKills } from '../../runtime/container-usage.ts';
import { publishContainerEvent } from '../../state/container-events.ts';
import type { ContainerEntry, RunState } from '../../state/container-record.ts';

const OOM_FILE = 'oom';
/** One kill causes several notifications. */
const DEBOUNCE_MS = 100;
/** A failure this soon after an OOM kill counts as its consequence, such as a shell that lost its command. */
const CONSEQUENCE_MS = 5000;
const KILLED_EXIT_CODE = 137;

/**
 * Reports the OOM kills in running containers. With cgroup v1, conmon creates a file in the bundle for each kill, also while
 * swarmd is down; the monitor removes it to see the next one. With cgroup v2, some versions of conmon stop listening before
 * the first kill, so the monitor follows the kernel's counter in `memory.events`.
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
      const events = memoryEventsPath(this.#context, entry);
      const watched = events ?? this.#context.paths.container(id).bundle;
      const watcher = watch(watched, { persistent: false }, (_, name) => {
        if (events !== undefined || name === OOM_FILE) {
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
      // A kill is then reported when the container exits. The file is missing on a host without the memory controller.
      if (!isErrno(error, 'ENOENT')) {
        warn(error);
      }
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
    const kills = countedKills(this.#context, entry);
    const oomAtMs = unreportedOomMs(this.#context, entry, Date.now(), kills);
    // After the exit, the lifecycle reports the kill together with the exit.
    if (oomAtMs !== undefined && exits.read(entry.record.id) === undefined) {
      rmSync(oomPath(this.#context, entry), { force: true });
      const saved = containers.updateState(entry, { isOomKilled: true, oomAtMs, oomKills: kills ?? 0 });
      publishContainerEvent(this.#context, entry, 'oom');
      await saved;
    }
  }
}

function oomPath(context: EngineContext, { record }: ContainerEntry): string {
  return join(context.paths.container(record.id).bundle, OOM_FILE);
}

/** Undefined with cgroup v1. */
function memoryEventsPath(context: EngineContext, { record }: ContainerEntry): string | undefined {
  const { cgroups } = context;
  const directory =
    cgroups.version === 2 ? cgroupDirectory(cgroups, 'memory', cgroupsPathOf(context, record)) : undefined;
  return directory === undefined ? undefined : join(directory, 'memory.events');
}

/** Undefined with cgroup v1, and when the cgroup is gone. */
function countedKills(context: EngineContext, entry: ContainerEntry): number | undefined {
  const path = memoryEventsPath(context, entry);
  return path === undefined ? undefined : readOomKills(path);
}

/** Returns the time of the first OOM kill that has no event yet. The kernel's counter has no time, so `nowMs` applies. */
export function unreportedOomMs(
  context: EngineContext,
  entry: ContainerEntry,
  nowMs: number,
  kills = countedKills(context, entry),
): number | undefined {
  if (kills !== undefined) {
    return kills > (entry.record.state.oomKills ?? 0) ? nowMs : undefined;
  }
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
