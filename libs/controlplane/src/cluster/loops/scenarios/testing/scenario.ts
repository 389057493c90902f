import type { Node, ServiceSpec, Task, TaskState, UpdateStatus } from '@skep/model';
import { desiredStateOf, isKept } from '@skep/orchestrator/checkers';
import { updateService, withImage } from '@skep/orchestrator/features/services/service';

import { deploy, setUp } from '../../testing/cluster-helpers.ts';
import { aSpec, type MiniCluster } from '../../testing/mini-cluster.ts';

export const MINUTE_MS = 60_000;

/** A cluster with the service `app`, as its user sees it. The test can speak for the agent of a silent node. */
export class Scenario {
  readonly cluster: MiniCluster;
  readonly #id: string;

  constructor(replicas: number, changes: Partial<ServiceSpec> = {}, nodeCount = 3) {
    this.cluster = setUp(nodeCount);
    this.#id = deploy(this.cluster, aSpec('app', replicas, changes));
  }

  /** Returns a scenario whose first revision has run for a minute. */
  static running(...args: ConstructorParameters<typeof Scenario>): Scenario {
    const scenario = new Scenario(...args);
    scenario.cluster.pass(MINUTE_MS);
    return scenario;
  }

  get #tasks(): readonly Task[] {
    return this.cluster.view.tasksByService(this.#id);
  }

  /** The tasks whose containers run, including those on silent nodes. */
  get containers(): Task[] {
    return this.#tasks.filter(({ status }) => status.state === 'running');
  }

  get containerIds(): string[] {
    return this.containers.map(({ id }) => id).sort();
  }

  /** The containers, each as `IMAGE on NODE`. */
  get placement(): string[] {
    return this.containers.map(({ spec, nodeId = '' }) => `${spec.container.image} on ${nodeId}`).sort();
  }

  get images(): string[] {
    return this.containers.map(({ spec }) => spec.container.image).sort();
  }

  get updateState(): UpdateStatus['state'] | undefined {
    return this.cluster.view.get('service', this.#id)?.updateStatus?.state;
  }

  update(change: (spec: ServiceSpec) => ServiceSpec): void {
    this.cluster.run((tx) =>
      updateService(tx, { service: 'app', spec: change(tx.get('service', this.#id)!.spec) }),
    );
  }

  release(image: string): void {
    this.update((spec) => withImage(spec, image));
  }

  /** Waits for a task that `swarm service ps` shows with the desired state `running`, and with this image and state. */
  untilTask(image: string, state: TaskState): Task & { readonly nodeId: string } {
    const find = (): Task | undefined =>
      this.#tasks.find(
        (task) =>
          task.spec.container.image === image &&
          task.status.state === state &&
          desiredStateOf(task) === 'running',
      );
    this.cluster.until(() => find() !== undefined);
    const task = find()!;
    return { ...task, nodeId: task.nodeId ?? '' };
  }

  /** Whether the assignment of a task requires its agent to stop the container. */
  isStopped({ id }: Task): boolean {
    return !isKept(this.cluster.view.get('task', id));
  }

  /** The agent goes silent, and the leader notices after three heartbeats. */
  cutOff(nodeId: string, state: Node['status']['state'] = 'down'): void {
    this.cluster.killNode(nodeId, 3000, { state });
  }

  /** The node has a session again, but its reports have yet to arrive. */
  reconnect(nodeId: string): void {
    this.cluster.reviveNode(nodeId);
    this.cluster.silent.add(nodeId);
  }

  report({ id }: Task, state: TaskState): void {
    const container = { containerId: id, ...(state === 'failed' ? { exitCode: 1 } : {}) };
    this.cluster.run((tx) => tx.setTaskStatus(id, { state, atMs: tx.nowMs, message: state, container }));
  }

  /** Resumes the automatic reports of the agents, and lets the cluster settle. */
  resume(...nodeIds: string[]): void {
    nodeIds.forEach((id) => this.cluster.reviveNode(id));
    this.cluster.pass(2 * MINUTE_MS);
  }

  /** Returns a function that gives the lowest number of containers since this call. */
  watchMinimum(): () => number {
    let minimum = this.containers.length;
    this.cluster.check = () => (minimum = Math.min(minimum, this.containers.length));
    return () => minimum;
  }
}
