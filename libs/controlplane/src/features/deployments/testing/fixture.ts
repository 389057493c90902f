import { Deployment, STACK_LABEL, type Service, type ServiceSpec } from '@skep/model';
import { deploymentsOf } from '@skep/orchestrator/core/commands/deployments';
import { createService, updateService } from '@skep/orchestrator/features/services/service';
import { deployStack } from '@skep/orchestrator/features/stacks/stack';
import type { WriteTx } from '@skep/store';
import { expect, vi } from 'vitest';

import { setUp } from '../../../cluster/loops/testing/cluster-helpers.ts';
import { aSpec } from '../../../cluster/loops/testing/mini-cluster.ts';
import { ControllerLoop } from '../../../consensus/leadership/controller.ts';
import { DeploymentController, type DeploymentPorts } from '../deployment-controller.ts';
import { recordServiceDeployment, recordStackDeployment } from '../record.ts';

export const actor = { name: 'user:ada', from: 'test', via: 'cli' } as const;
export const JOB = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;

export const spec = (image: string, changes: Partial<ServiceSpec> = {}): ServiceSpec =>
  aSpec('web', 2, { task: { container: { image } }, ...changes });
export const once = (image: string): ServiceSpec['task'] => ({
  container: { image },
  restart: { condition: 'none' },
});

/** The controller with the real control loops. */
export class Fixture {
  readonly cluster = setUp(2);
  readonly #warn = vi.fn();
  readonly ports: DeploymentPorts = {
    ...this.cluster.ports,
    log: { debug: vi.fn(), info: vi.fn(), warn: this.#warn },
  };
  readonly loop = new ControllerLoop(this.ports, (term) => new DeploymentController(this.ports, term));

  constructor() {
    this.cluster.images
      .set('crash', { endsAs: 'failed', runsMs: 3000 })
      .set('missing', { endsAs: 'rejected', reason: 'image.notfound' })
      .set('migrate', { endsAs: 'complete', runsMs: 20_000 });
    this.loop.start();
  }

  async pass(seconds = 90): Promise<void> {
    for (let step = 0; step < seconds * 2; step += 1) {
      this.cluster.pass(500);
      await new Promise(setImmediate);
    }
    expect(this.#warn).not.toHaveBeenCalled();
  }

  change(fn: (tx: WriteTx) => Service, trigger: Deployment['trigger'] = 'manual'): void {
    this.cluster.run((tx) => {
      const change = { before: tx.byName('service', 'web'), after: fn(tx) };
      recordServiceDeployment(tx, change, { id: this.cluster.newId(), actor, trigger });
    });
  }

  release(next: ServiceSpec, seconds?: number): Promise<void> {
    this.change((tx) =>
      tx.byName('service', 'web')
        ? updateService(tx, { service: 'web', spec: next })
        : createService(tx, next, this.cluster),
    );
    return this.pass(seconds);
  }

  deploy(specs: readonly ServiceSpec[], seconds?: number): Promise<void> {
    const services = specs.map((each) => ({ ...each, labels: { ...each.labels, [STACK_LABEL]: 'shop' } }));
    this.cluster.run((tx) => {
      const input = { name: 'shop', services, networks: [], secrets: [], configs: [], deployedBy: 'ada' };
      const { stack, changes } = deployStack(tx, input, this.cluster);
      const actions = changes.map(({ op, ...rest }) => ({
        ...rest,
        op: op === 'none' ? ('keep' as const) : op,
        changes: [],
      }));
      recordStackDeployment(tx, { stack, actions }, { id: this.cluster.newId(), actor, trigger: 'manual' });
    });
    return this.pass(seconds);
  }

  all(name = 'web'): Deployment[] {
    const target = { kind: name === 'web' ? 'service' : 'stack', name } as const;
    return deploymentsOf(this.cluster.store.view(), target).map((each) => Deployment.parse(each));
  }

  states(name?: string): string[] {
    return this.all(name).map(({ state }) => state);
  }
}
