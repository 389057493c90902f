import { errorMessage } from '@skep/kernel';
import { compareTaskStates } from '@skep/model';
import { readinessCheckOf, type ReadinessCheck } from '@skep/model/readiness-check';

import {
  initialProbeState,
  nextProbeState,
  type CheckResult,
  type ProbeState,
  type Verdict,
} from './readiness-status.ts';
import type { HookPorts } from './task-hooks.ts';
import type { TaskSnapshot } from './task-machine.ts';

/** A starting task is checked at least this often, so that a long interval does not delay an update. */
const START_INTERVAL_MS = 1_000;
const OUTPUT_BYTES_MAX = 4096;

type ProbePorts = Pick<HookPorts, 'execs' | 'timers'>;

/** Runs the readiness check of one task, from the moment that it is healthy until it has to stop. */
export class ReadinessProbe {
  readonly #ports: ProbePorts;
  readonly #onResult: () => void;
  #state: ProbeState | undefined;
  #hasRun = false;
  /** Set while a check is scheduled or running. */
  #cancel: (() => void) | undefined;

  constructor(ports: ProbePorts, onResult: () => void) {
    this.#ports = ports;
    this.#onResult = onResult;
  }

  /** Returns the current verdict, and schedules the next check. Undefined if the task has no check. */
  follow(snapshot: TaskSnapshot): Verdict | undefined {
    const check = readinessCheckOf(snapshot.task);
    if (check === undefined) {
      return undefined;
    }
    const state = (this.#state ??= initialProbeState(snapshot.status));
    const containerId = probedContainerId(snapshot);
    if (containerId === undefined) {
      this.stop();
    } else {
      const delayMs = Math.min(
        check.intervalMs,
        snapshot.status.state === 'starting' ? START_INTERVAL_MS : Infinity,
      );
      this.#cancel ??= this.#ports.timers.after(this.#hasRun ? delayMs : 0, () => {
        void this.#run(containerId, check).then((result) => {
          this.#state = nextProbeState(state, result, check);
          this.#hasRun = true;
          this.#cancel = undefined;
          this.#onResult();
        });
      });
    }
    return state.verdict;
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** Never rejects. A command that cannot be started counts as a failure. */
  async #run(containerId: string, { command, timeoutMs }: ReadinessCheck): Promise<CheckResult> {
    const options = { timeoutMs, outputBytesMax: OUTPUT_BYTES_MAX, keepsLast: true };
    try {
      const result = await this.#ports.execs.run(containerId, { cmd: command }, options);
      return { ...result, output: result.output.toString('utf8') };
    } catch (error) {
      return { exitCode: -1, output: errorMessage(error), isTimedOut: false };
    }
  }
}

function probedContainerId({
  task,
  status,
  container,
  postStart,
  isStopping,
  isAssigned,
}: TaskSnapshot): string | undefined {
  const isWanted = isAssigned && !isStopping && compareTaskStates(task.desiredState, 'running') <= 0;
  const hasStarted =
    status.state === 'running' ||
    (postStart === 'done' && container.kind === 'running' && container.health !== 'starting');
  return isWanted && hasStarted && container.kind === 'running' ? container.id : undefined;
}
