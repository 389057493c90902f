import { setImmediate } from 'node:timers/promises';

import type { StackSourceView } from '@skep/contract';
import { type DeploymentState, type Service, type Stack, type Task } from '@skep/model';
import { recordImageDigest } from '@skep/orchestrator';
import { deploymentOfRevision } from '@skep/orchestrator/core/commands/deployments';
import { resolveService, resolveStack } from '@skep/orchestrator/core/commands/resolve';
import type { WriteTx } from '@skep/store';

import { MiniCluster } from '../../../cluster/loops/testing/mini-cluster.ts';
import { ControllerLoop } from '../../../consensus/leadership/controller.ts';
import { DeploymentController } from '../../deployments/deployment-controller.ts';
import { inProcessStackPorts } from '../in-process-ports.ts';
import { ReleaseController } from '../release-controller.ts';
import { StackDeployer, type DeployResult } from '../stack-deployer.ts';
import type { Requester } from '../stack-ports.ts';

const callerOf = (name: string): Requester => ({
  actor: { name, from: '', via: 'api' },
  requestId: '',
});

/** One node that runs the stack `shop`. The images `once:N` complete, `crash:N` fail, and `reject:N` never start. */
export class StackCluster extends MiniCluster {
  readonly #stacks: StackDeployer<Requester>;
  readonly #started = new Map<string, Task>();

  constructor() {
    super();
    this.run((tx) => tx.patch('cluster', 'cluster', { startFirst: true }));
    this.addNode('n1');
    for (const tag of ['1', '2', '3']) {
      this.images.set(`once:${tag}`, { endsAs: 'complete', runsMs: 100 });
      this.images.set(`crash:${tag}`, { endsAs: 'failed', runsMs: 100 });
      this.images.set(`reject:${tag}`, { endsAs: 'rejected' });
    }
    this.check = () => this.#running().forEach((task) => this.#started.set(task.id, task));
    const { ports } = this;
    this.#stacks = new StackDeployer(inProcessStackPorts(ports, () => Promise.resolve()));
    const releasePorts = { ...ports, stacks: this.#stacks, systemCaller: () => callerOf('system') };
    new ControllerLoop(ports, (term) => new DeploymentController(ports, term)).start();
    new ControllerLoop(ports, (term) => new ReleaseController(releasePorts, term)).start();
  }

  deploy(file: object): Promise<DeployResult> {
    return this.request({ source: JSON.stringify(file) });
  }

  async request(
    body: Parameters<StackDeployer<Requester>['deploy']>[1],
    name = 'shop',
  ): Promise<DeployResult> {
    const result = await this.#stacks.deploy(name, body, callerOf('ada'));
    await this.#settle();
    return result;
  }

  source(revision?: number): Promise<StackSourceView> {
    return this.#stacks.sources.source('shop', revision);
  }

  change(fn: (tx: WriteTx) => unknown): Promise<void> {
    this.run(fn);
    return this.#settle();
  }

  async #settle(): Promise<void> {
    for (let second = 0; second < 40; second += 1) {
      this.pass(1000);
      await setImmediate();
    }
  }

  stack(): Stack {
    return resolveStack(this.view, 'shop');
  }

  service(key: string): Service {
    return resolveService(this.view, `shop_${key}`);
  }

  result(revision = this.stack().revision): DeploymentState | undefined {
    return deploymentOfRevision(this.view, { ...this.stack(), revision })?.state;
  }

  /** Reports a digest for the running tasks of a service, as their node would, and returns it. */
  reportDigest(key: string, digit: string): string {
    const digest = `sha256:${digit.repeat(64)}`;
    for (const task of this.running(this.service(key).id)) {
      this.run((tx) => recordImageDigest(tx, task, { digest, state: 'running' }));
    }
    return digest;
  }

  /** Returns the images of the running tasks, sorted. */
  serving(): string[] {
    return this.#running()
      .map(({ spec }) => spec.container.image)
      .sort();
  }

  /** Returns the images of all tasks that have started, in order, for the services whose key has this prefix. */
  started(prefix: string): string[] {
    return [...this.#started.values()]
      .filter(({ serviceName }) => serviceName.startsWith(`shop_${prefix}`))
      .map(({ spec }) => spec.container.image);
  }

  #running(): Task[] {
    return this.view.list('task').filter(({ status }) => status.state === 'running');
  }
}

/** Returns a cluster that has deployed these Compose files, one after the other. */
export async function deployed(...files: object[]): Promise<StackCluster> {
  const cluster = new StackCluster();
  for (const file of files) {
    await cluster.deploy(file);
  }
  return cluster;
}
