import type { Logger } from 'pino';

import { errorMessage, isDeepEqual, type Timers } from '@skep/kernel';
import {
  CONCURRENT_WRITES_LABEL,
  STACK_LABEL,
  isLabelSet,
  isNodeLocal,
  isTerminalState,
  type Task,
  type TaskStatus,
} from '@skep/model';
import { LOCAL_DATA_MAX } from '@skep/model/found-data';

import type { TaskSnapshot } from './task-machine.ts';
import { claimsOfTask, slotPrefixOf, type FencePorts } from './volume-fence.ts';

const CHECK_INTERVAL_MS = 2_000;
/** The pause after a check is at least this many times its duration, because a volume can have many files. */
const PAUSE_FACTOR = 100;

interface Ports extends FencePorts {
  readonly timers: Timers;
  nowMs(): number;
}

type Snapshot = Pick<TaskSnapshot, 'task' | 'status' | 'container'>;

/** Finds the data that a task has on this node although its spec names no volume, for `TaskStatus.localData`. */
export class TaskData {
  readonly #ports: Ports;
  readonly #log: Logger;
  readonly #wake: () => void;
  #volumes: readonly string[] | undefined;
  #paths: readonly string[] | undefined;
  #names: string[] | undefined;
  /** The state of the container at the last check. Undefined when the next check is due. */
  #checkedAs: Snapshot['container']['kind'] | undefined;
  #isClosed = false;
  #cancelCheck: () => void = () => undefined;

  constructor(ports: Ports, log: Logger, wake: () => void) {
    this.#ports = ports;
    this.#log = log;
    this.#wake = wake;
  }

  /** Whether {@link check} must run before the next step. The last status of a task thus includes its last writes. */
  isDue({ task, status, container: { kind } }: Snapshot): boolean {
    return (
      this.#ports.copies !== undefined &&
      (kind === 'running' || kind === 'exited') &&
      kind !== this.#checkedAs &&
      !isTerminalState(status.state) &&
      slotPrefixOf(task) !== undefined
    );
  }

  /** Returns whether the status must be reported again. Never rejects. */
  async check({ task, status, container }: Snapshot): Promise<boolean> {
    const startedAtMs = this.#ports.nowMs();
    this.#cancelCheck();
    this.#checkedAs = container.kind;
    const results = await Promise.all(
      [this.#keepVolumes(task, container.kind === 'none' ? '' : container.id), this.#findPaths(task)].map(
        (work) =>
          work.catch((error: unknown) => {
            this.#log.warn({ err: errorMessage(error) }, 'failed to check the data of a task');
            return false;
          }),
      ),
    );
    if (this.#isClosed) {
      return false;
    }
    if (results.includes(false) && container.kind === 'running') {
      const pauseMs = Math.max(CHECK_INTERVAL_MS, PAUSE_FACTOR * (this.#ports.nowMs() - startedAtMs));
      this.#cancelCheck = this.#ports.timers.after(pauseMs, () => {
        this.#checkedAs = undefined;
        this.#wake();
      });
    }
    const names = [...(this.#volumes ?? []), ...(this.#paths ?? [])].slice(0, LOCAL_DATA_MAX);
    this.#names = names.length === 0 ? undefined : names;
    return this.#names !== undefined && !isDeepEqual(this.#names, status.localData);
  }

  withData(status: TaskStatus): TaskStatus {
    return this.#names === undefined ? status : { ...status, localData: this.#names };
  }

  /** Returns a volume of the slot that another task still writes to. `wake` is then called after a while. */
  busyVolume(task: Task, containerId: string): string | undefined {
    const prefix = isLabelSet(task.labels, CONCURRENT_WRITES_LABEL) ? undefined : slotPrefixOf(task);
    const busy = prefix === undefined ? undefined : this.#ports.copies?.slots.busyVolume(containerId, prefix);
    if (busy !== undefined) {
      this.#cancelCheck();
      this.#cancelCheck = this.#ports.timers.after(CHECK_INTERVAL_MS / 4, this.#wake);
    }
    return busy;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelCheck();
  }

  /** Returns whether the result is final. */
  async #keepVolumes(task: Task, containerId: string): Promise<boolean> {
    const stack = task.labels?.[STACK_LABEL];
    const labels = stack === undefined ? {} : { [STACK_LABEL]: stack };
    const kept = await this.#ports.copies?.slots.keep(containerId, slotPrefixOf(task) ?? '', labels);
    this.#volumes = kept?.names;
    return kept?.hasOthers !== true;
  }

  async #findPaths(task: Task): Promise<boolean> {
    const paths = (task.spec.container.mounts ?? []).flatMap(({ source }) => source ?? []);
    const sources = claimsOfTask(task, this.#ports.node(), { volumes: [], paths })
      .filter((claim) => claim.isFound === true && isNodeLocal(claim))
      .map(({ name }) => name);
    this.#paths ??= sources.length === 0 ? [] : await this.#ports.copies?.trackLocalPaths(sources);
    return true;
  }
}
