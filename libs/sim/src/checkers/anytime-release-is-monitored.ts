import { slotOrNodeOf, type Service, type Task } from '@skep/model';
import { Violation, isKept, isShownReady, isShownRunning, isWanted } from '@skep/orchestrator/checkers';
import type { ReadTx, StoreEvent, WriteTx } from '@skep/store';

import { isHealthy, type SimContainer } from '../swarm/sim-engine.ts';
import { RequestedStops } from './requested-stops.ts';
import { mustStopFirst } from './rollout-stops.ts';

/** A clock can be 10% fast. */
const MONITOR_SHARE = 0.9;

const imageOf = ({ spec }: Task): string => spec.container.image;

/**
 * anytime_releaseIsMonitored: a release is reported as completed or live, and its good predecessor is stopped, only if a
 * new container was healthy on its host for the monitor period. Time without a report from the node proves nothing.
 */
export class AnytimeReleaseIsMonitored {
  readonly #serviceId: string;
  readonly #monitorMs: number;
  readonly #tasks = new Map<string, Task>();
  readonly #containers = new Map<string, SimContainer>();
  readonly #requested = new RequestedStops();
  /** The service as each pass could read it, by the time of the pass. */
  readonly #passes = new Map<number, Service | undefined>();
  /** The image of each deployment. */
  readonly #deployments = new Map<string, string>();
  /** The image of the first revision, or of the last update that completed without failures. */
  #goodImage: string | undefined;
  /** The simulated time of the current entry. */
  #nowMs = 0;

  constructor(serviceId: string, monitorMs: number) {
    this.#serviceId = serviceId;
    this.#monitorMs = monitorMs;
  }

  onPass(tx: WriteTx): void {
    this.#passes.set(tx.nowMs, tx.get('service', this.#serviceId));
  }

  onContainer(container: SimContainer): void {
    this.#containers.set(container.taskId, container);
  }

  onApplied(tx: ReadTx, events: readonly StoreEvent[], nowMs: number): void {
    const service = tx.get('service', this.#serviceId);
    if (service === undefined) {
      return;
    }
    this.#nowMs = nowMs;
    this.#goodImage ??= service.spec.task.container.image;
    this.#requested.onApplied(tx, events);
    for (const event of events) {
      if (event.kind === 'task' && event.new?.serviceId === service.id) {
        this.#tasks.set(event.id, event.new);
        if (isKept(event.old) && !isKept(event.new)) {
          this.#checkStop(tx, event.new);
        }
      }
    }
    this.#checkVerdicts(tx, events, service);
  }

  #checkVerdicts(tx: ReadTx, events: readonly StoreEvent[], service: Service): void {
    const { image } = service.spec.task.container;
    for (const event of events) {
      if (
        event.kind === 'service' &&
        event.id === service.id &&
        hasSucceeded(event.new) &&
        !hasSucceeded(event.old)
      ) {
        this.#checkReport(tx, image, 'completed');
        this.#goodImage = image;
      } else if (event.kind === 'deployment' && event.new?.targetId === service.id) {
        const deployed = this.#deployments.get(event.id) ?? image;
        this.#deployments.set(event.id, deployed);
        if (event.new.state === 'live' && event.old?.state !== 'live') {
          this.#checkReport(tx, deployed, 'live');
        }
      }
    }
  }

  #checkReport(tx: ReadTx, image: string, verdict: string): void {
    const tasks = [...this.#tasks.values()].filter((task) => imageOf(task) === image);
    const proven = tasks.filter((task) => this.#hasPassed(task));
    const wanted = tx
      .tasksByService(this.#serviceId)
      .filter((task) => imageOf(task) === image && isWanted(task));
    const hasFailedUnseen = (task: Task): boolean =>
      isShownRunning(task) &&
      this.#containers.get(task.id)?.state === 'exited' &&
      !proven.some((each) => slotOrNodeOf(each) === slotOrNodeOf(task));
    const unproven = proven.length === 0 ? wanted : wanted.filter(hasFailedUnseen);
    if (unproven.length > 0) {
      throw this.#violation(`is reported as ${verdict}`, unproven);
    }
  }

  #checkStop(tx: ReadTx, old: Task): void {
    const service = this.#passes.get(old.updatedAtMs);
    const isGood =
      imageOf(old) === this.#goodImage &&
      old.status.state === 'running' &&
      old.status.readiness !== 'failing' &&
      isHealthy(this.#containers.get(old.id));
    if (service === undefined || !isGood || this.#requested.covers(tx, old)) {
      return;
    }
    // `anytime_healthyTaskStays` judges a stop that leaves nothing running, and one in favour of the same image.
    const running = tx.tasksByService(service.id).filter(isShownReady);
    const inSlot = running.filter((task) => slotOrNodeOf(task) === slotOrNodeOf(old));
    const replacements = mustStopFirst(service)
      ? earlierBatches(service, running)
      : old.slot === 0 && inSlot.length === 0
        ? running
        : inSlot;
    const isSafe = (task: Task): boolean => imageOf(task) === imageOf(old) || this.#hasPassed(task);
    if (replacements.length > 0 && !replacements.some(isSafe)) {
      throw this.#violation(`has stopped its good task ${old.id}`, replacements);
    }
  }

  #healthyMs({ id }: Task): number {
    const { healthySinceMs, endedMs = this.#nowMs } = this.#containers.get(id) ?? {};
    return endedMs - (healthySinceMs ?? endedMs);
  }

  #hasPassed(task: Task): boolean {
    return this.#healthyMs(task) >= this.#monitorMs * MONITOR_SHARE;
  }

  #violation(what: string, tasks: readonly Task[]): Violation {
    const evidence = tasks.map((task) => {
      const state = this.#containers.get(task.id)?.state ?? 'absent';
      return `task ${task.id} of ${imageOf(task)} was healthy for ${String(Math.round(this.#healthyMs(task)))} ms (${state})`;
    });
    return new Violation(
      'anytime_releaseIsMonitored',
      `${this.#serviceId} ${what}, but ${evidence.join(', ')}`,
    );
  }
}

function hasSucceeded(service: Service | undefined): boolean {
  const { state = '', failedSlots } = service?.updateStatus ?? {};
  return state.endsWith('completed') && failedSlots === undefined;
}

/** With stop-first, the last old task waits for a task of an earlier batch, unless failures are tolerated. */
function earlierBatches(
  { spec, specVersion, updateStatus }: Service,
  running: readonly Task[],
): readonly Task[] {
  const { parallelism = 1, failureAction } = spec.update ?? {};
  const isGuarded = updateStatus?.state === 'updating' && parallelism > 0 && failureAction !== 'continue';
  const updated = running.filter((task) => task.specVersion === specVersion);
  return isGuarded && updated.length >= parallelism ? running : [];
}
