import {
  compareTaskStates,
  isTerminalState,
  sidecarTargetOf,
  startAfterOf,
  type Task,
  type TaskStatus,
} from '@skep/model';

/** The part of a task runner that other tasks in its network namespace depend on. */
export interface Member {
  readonly task: Task;
  readonly status: TaskStatus;
  /** The health of the container, while it runs. */
  readonly health: string | undefined;
  readonly isStopping: boolean;
  reconcile(): void;
}

export type SidecarWait = Required<Pick<TaskStatus, 'message' | 'reason'>>;

/** Orders the starts and stops of sidecars and their targets on one node. */
export class Sidecars {
  readonly #members: ReadonlyMap<string, Member>;
  /** The tasks that wait for another one, and the stops that do. Each change lets them check again. */
  readonly #waitingIds = new Set<string>();
  readonly #waitingStops: (() => void)[] = [];

  constructor(members: ReadonlyMap<string, Member>) {
    this.#members = members;
  }

  /** Returns why a task must stay in its state. It is reconciled again after the next {@link changed}. */
  waitOf(task: Task, { state }: TaskStatus): SidecarWait | undefined {
    const wait = state === 'ready' ? this.#waitForTarget(task) : this.#waitForSidecars(task, state);
    if (wait !== undefined) {
      this.#waitingIds.add(task.id);
    }
    return wait;
  }

  /** Whether the network namespace of a task is available. */
  canJoin(task: Task): boolean {
    return task.targetTaskId === undefined || this.#targetOf(task)?.health !== undefined;
  }

  /** Call it when the status or the container of a task has changed. */
  changed(): void {
    const ids = [...this.#waitingIds];
    this.#waitingIds.clear();
    ids.forEach((id) => this.#members.get(id)?.reconcile());
    this.#waitingStops.splice(0).forEach((resolve) => resolve());
  }

  /** Returns the task that must leave load balancing before `task` stops. A sidecar serves on its target's addresses. */
  endpointOwnerOf(task: Task): Task {
    const target = this.#targetOf(task);
    return target?.isStopping === true ? target.task : task;
  }

  /** Resolves when no sidecar of a task is stopping. They need its network until they have exited. */
  async stopped(task: Task): Promise<void> {
    while (this.#sidecarsOf(task).some(({ isStopping }) => isStopping)) {
      await new Promise<void>((resolve) => {
        this.#waitingStops.push(resolve);
      });
    }
  }

  #targetOf({ targetTaskId }: Task): Member | undefined {
    return targetTaskId === undefined ? undefined : this.#members.get(targetTaskId);
  }

  #sidecarsOf({ id }: Task): Member[] {
    return [...this.#members.values()].filter(({ task }) => task.targetTaskId === id);
  }

  /** It depends on the target's container and not on its task, which may wait for a port that the sidecar opens. */
  #waitForTarget(task: Task): SidecarWait | undefined {
    const service = sidecarTargetOf(task.spec);
    // A one-off task has a client, so it fails instead.
    if (service === undefined || task.oneOff !== undefined) {
      return undefined;
    }
    const target = this.#targetOf(task);
    const needsHealth = startAfterOf(task.labels).some(
      (each) => each.service === service && each.condition === 'healthy',
    );
    const isHealthy = target?.health === 'healthy' || target?.health === 'none';
    const isUp = target?.health !== undefined && !target.isStopping && (isHealthy || !needsHealth);
    return isUp
      ? undefined
      : { message: `waiting for ${service}`, reason: { code: 'sched.after', params: { service } } };
  }

  /** A target is prepared when its awaited sidecars are, and runs when they do. */
  #waitForSidecars(task: Task, state: TaskStatus['state']): SidecarWait | undefined {
    if (task.awaitedSidecars === undefined || (state !== 'preparing' && state !== 'starting')) {
      return undefined;
    }
    const needed = state === 'preparing' ? 'ready' : 'running';
    const hasReached = ({ status }: Member): boolean =>
      status.state === 'complete' ||
      (!isTerminalState(status.state) && compareTaskStates(status.state, needed) >= 0);
    const byService = Map.groupBy(this.#sidecarsOf(task), (member) => member.task.serviceId);
    const id = task.awaitedSidecars.find((each) => byService.get(each)?.some(hasReached) !== true);
    if (id === undefined) {
      return undefined;
    }
    const service = byService.get(id)?.[0]?.task.serviceName ?? id;
    return {
      message: `waiting for sidecar ${service}`,
      reason: { code: 'start.sidecar', params: { service } },
    };
  }
}
