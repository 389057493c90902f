import { isDeepEqual } from '@skep/kernel';
import {
  AT_MOST_ONCE_LABEL,
  slotOrNodeOf,
  type Node,
  type Service,
  type ServiceSpec,
  type Task,
} from '@skep/model';
import {
  isLost,
  isShownReady,
  isShownRunning,
  isWanted,
  meetsConstraints,
  pendingStageOf,
  taskSetOf,
} from '@skep/orchestrator/checkers';
import type { ReadTx, WriteTx } from '@skep/store';

import type { SimContainer } from '../swarm/sim-engine.ts';

/** A service and its tasks, as a pass of the control loops could read them. */
interface ServiceView {
  readonly service: Service;
  readonly tasks: readonly Task[];
  readonly nodes: readonly Node[];
}

/** Evaluates the constraints of the workloads. They compare a node's ID, or its zone, which has the same value. */
export function allowsNode({ task }: ServiceSpec, nodeId: string | undefined): boolean {
  return (task.placement?.constraints ?? []).every(
    (constraint) => constraint.includes('==') === (constraint.split('=').at(-1)?.trim() === nodeId),
  );
}

export const isInSameSet = (service: Service | undefined, a: Task, b: Task): boolean =>
  taskSetOf(service, a) === taskSetOf(service, b);

const liveTasksOf = (service: Service, tasks: readonly Task[]): Task[] =>
  tasks.filter((task) => taskSetOf(service, task) === 'live');

const isPaused = ({ updateStatus }: Service): boolean => updateStatus?.state.endsWith('paused') === true;

/** Whether the policy, a volume or a label forbids that an old task and its replacement overlap. */
export function mustStopFirst({ spec, updateStatus }: Pick<Service, 'spec' | 'updateStatus'>): boolean {
  const policy = updateStatus?.state.startsWith('rollback') === true ? spec.rollback : spec.update;
  return (
    policy?.order !== 'start-first' ||
    spec.labels?.[AT_MOST_ONCE_LABEL] === 'true' ||
    (spec.task.container.mounts ?? []).length > 0
  );
}

/**
 * Decides whether a rollout may stop a healthy task whose slot has no other one that serves. It judges by the state at
 * the start of the pass, because a change that commits while the pass is in flight counts as later.
 */
export class RolloutStops {
  /** By the time of the pass, which its entry stores. */
  readonly #passes = new Map<number, readonly ServiceView[]>();
  /** The tasks for which an engine has pulled the image and created a container. */
  readonly #prepared = new Set<string>();

  onPass(tx: WriteTx): void {
    const nodes = [...tx.list('node')];
    const views = tx
      .list('service')
      .map((service) => ({ service, nodes, tasks: [...tx.tasksByService(service.id)] }));
    this.#passes.set(tx.nowMs, views);
  }

  onContainer({ taskId }: SimContainer): void {
    this.#prepared.add(taskId);
  }

  /** Whether a task that has just been stopped is of a revision that the service is leaving. */
  isOutdated(stopped: Task): boolean {
    const service = this.#viewOf(stopped)?.service;
    return service !== undefined && (isPaused(service) || !isDeepEqual(stopped.spec, service.spec.task));
  }

  /** Whether the node of a task that has just been stopped did not match the task's constraints. */
  wasExcluded(stopped: Task): boolean {
    const node = this.#viewOf(stopped)?.nodes.find(({ id }) => id === stopped.nodeId);
    return node !== undefined && !meetsConstraints(stopped.spec, node);
  }

  /** Whether another task of its slot can replace a task that has just been stopped. */
  canReplace(stopped: Task, other: Task): boolean {
    return isInSameSet(this.#viewOf(stopped)?.service, stopped, other);
  }

  /** Call it with the state in which the stop is committed. */
  covers(tx: ReadTx, stopped: Task): boolean {
    const view = this.#viewOf(stopped);
    if (view !== undefined && taskSetOf(view.service, stopped) === 'spare') {
      return isSpareUnneeded(tx, stopped, view);
    }
    if (view === undefined || !this.isOutdated(stopped)) {
      return false;
    }
    const { service, tasks } = view;
    // A task that was not reported as running has had no traffic. One of a failed release stays only while it is ready.
    const { state, readiness } = tasks.find(({ id }) => id === stopped.id)?.status ?? {};
    if (state !== 'running' || (readiness === 'failing' && isOfFailedRelease(stopped, service))) {
      return true;
    }
    // Until the switch, a task on trial replaces nothing.
    if (pendingStageOf(service) !== undefined) {
      return false;
    }
    const replacements = liveTasksOf(service, tasks).filter(
      (task) => task.id !== stopped.id && this.#prepared.has(task.id) && isOfCurrentSpec(task, service),
    );
    if (service.spec.mode.type === 'global' && !allowsNode(service.spec, stopped.nodeId)) {
      return replacements.some(isShownReady);
    }
    return replacements.some(
      (task) =>
        slotOrNodeOf(task) === slotOrNodeOf(stopped) &&
        (isShownReady(task) || (mustStopFirst(service) && isReadyToStart(task, stopped.updatedAtMs))),
    );
  }

  #viewOf({ updatedAtMs, serviceId }: Task): ServiceView | undefined {
    return this.#passes.get(updatedAtMs)?.find(({ service }) => service.id === serviceId);
  }
}

/** A spare task stays during the keep period, and while no live task serves. */
function isSpareUnneeded(tx: ReadTx, stopped: Task, { service, tasks }: ServiceView): boolean {
  const { specVersion, keepUntilMs = 0 } = service.stagedUpdate ?? {};
  const isKept = specVersion === service.specVersion && stopped.updatedAtMs < keepUntilMs;
  const before = tasks.find(({ id }) => id === stopped.id);
  // A task that was lost before it became a spare one has been replaced.
  const isServing = before !== undefined && isShownRunning(before);
  // The same pass can adopt a lost task.
  const adopted = tasks.filter(isLost).flatMap(({ id }) => tx.get('task', id) ?? []);
  return !isServing || (!isKept && liveTasksOf(service, [...tasks, ...adopted]).some(isShownReady));
}

const isOfCurrentSpec = (task: Task, { spec }: Service): boolean =>
  isDeepEqual(task.spec.container, spec.task.container) && allowsNode(spec, task.nodeId);

const isOfFailedRelease = (task: Task, service: Service): boolean =>
  service.updateStatus?.failure !== undefined && isPaused(service) && isOfCurrentSpec(task, service);

const isReadyToStart = (task: Task, nowMs: number): boolean =>
  task.status.state === 'ready' && isWanted(task) && (task.startAfterMs ?? 0) <= nowMs;
