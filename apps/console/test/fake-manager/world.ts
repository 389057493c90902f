import { ControllerLoop } from '@skep/controlplane';
import { DeploymentController } from '@skep/controlplane/deployments';
import { MiniCluster, type ImageBehaviour } from '@skep/controlplane/mini-cluster';
import { Dispatcher } from '@skep/controlplane/parts';
import { ReleaseController, StackDeployer, inProcessStackPorts } from '@skep/controlplane/stacks';
import { sha256Hex } from '@skep/kernel';
import {
  SESSION_LEVEL_LABEL,
  UPGRADE_LABEL,
  SESSION_LEVEL,
  MANAGER_LEVEL,
  imageRepositoryOf,
  type Node,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { createService } from '@skep/orchestrator/features/services/service';
import type { Kind, ReadTx } from '@skep/store';

import { FakeCluster } from '../../../manager/test/fake-cluster.ts';

export interface WorldOptions {
  readonly managers: number;
  readonly workers: number;
  readonly nowMs: number;
}

/** The in-memory cluster, with the managers and the nodes that the console shows. */
export class World extends MiniCluster {
  override commitMs = 0;
  override stepMs = 500;
  readonly cluster: FakeCluster;
  readonly #deployments = new ControllerLoop(
    this.ports,
    (term) => new DeploymentController(this.ports, term),
  );
  readonly #releases = new ControllerLoop(this.ports, (term) => {
    const stacks = new StackDeployer(inProcessStackPorts(this.ports, () => Promise.resolve()));
    const actor = { name: 'system', from: 'leader', via: 'system' } as const;
    return new ReleaseController(
      { ...this.ports, stacks, systemCaller: () => ({ actor, requestId: '' }) },
      term,
    );
  });

  constructor({ managers, workers, nowMs }: WorldOptions) {
    const cluster = new FakeCluster(managers, () => nowMs);
    super(1, { store: cluster.store, nowMs });
    cluster.nowMs = () => this.nowMs;
    this.cluster = cluster;
    this.#addNodes(workers);
    this.#deployments.start();
    this.#releases.start();
  }

  /** The image name selects the behaviour. */
  protected override behaviourOf(ref: string): ImageBehaviour {
    const { registry, repository } = imageRepositoryOf(ref);
    if (ref.startsWith('missing')) {
      const err = `manifest for ${ref} not found`;
      return { endsAs: 'rejected', reason: 'image.notfound', params: { ref, registry }, err };
    }
    if (
      repository.startsWith('private/') &&
      !this.view.list('login').some((login) => login.registry === registry)
    ) {
      const params = { ref, registry, command: `swarm registry login --username NAME ${registry}` };
      const err = `${registry} requires credentials for ${ref}`;
      return { endsAs: 'rejected', reason: 'image.login', params, err };
    }
    if (ref.startsWith('brief')) {
      return { endsAs: 'complete', runsMs: 2_000 };
    }
    return ref.startsWith('crash') ? { endsAs: 'failed' } : {};
  }

  service(name: string): Service | undefined {
    return this.view.byName('service', name);
  }

  node(name: string): Node {
    const found = this.view.list('node').find(({ description }) => description?.hostname === name);
    if (found === undefined) {
      throw new Error(`no node ${name}`);
    }
    return found;
  }

  createService(spec: ServiceSpec): void {
    this.createServices([spec]);
  }

  createServices(specs: readonly ServiceSpec[]): void {
    this.changeInBatches((tx) => {
      specs.forEach((spec) => createService(tx, spec, this));
    });
  }

  #addNodes(workers: number): void {
    const { managers, leader } = this.cluster;
    this.changeInBatches((tx) => {
      for (const [index, manager] of managers.entries()) {
        const { addr, ...fields } = nodeFields(manager.name, index);
        tx.patch('node', manager.nodeId, {
          ...fields,
          certificate: certificateOf(manager.name, this.nowMs),
          status: { state: 'ready', addr, sinceMs: this.nowMs, isDataPathProbed: true },
          manager: {
            raftId: manager.raftId,
            addr: `${addr}:2377`,
            reachability: 'reachable',
            isLeader: manager === leader,
            level: MANAGER_LEVEL,
            apiUrl: `https://${addr}:8377`,
          },
        });
      }
      for (let index = 0; index < workers; index += 1) {
        const name = `worker-${String(index + 1)}`;
        const { addr, ...fields } = nodeFields(name, managers.length + index);
        tx.create('node', {
          id: this.newId(),
          ...fields,
          spec: { ...fields.spec, role: 'worker' },
          certificate: certificateOf(name, this.nowMs),
          status: { state: 'ready', addr, sinceMs: this.nowMs, isDataPathProbed: true },
        });
      }
    });
  }

  /** Simulates the loss of a majority of the managers. */
  loseQuorum(): void {
    this.loops.stop();
    this.#deployments.stop();
    this.#releases.stop();
    this.cluster.elect(undefined);
  }

  /** Simulates a power loss on a node. A real dispatcher that sees only this node marks it as down. */
  async loseNode(name: string): Promise<void> {
    const lost = this.node(name);
    this.silent.add(lost.id);
    const dispatcher = new Dispatcher({
      ...this.ports,
      // The dispatcher's own node is outside the cluster.
      nodeId: this.newId(),
      view: (fn) => fn(viewWithOnly(this.view, lost)),
      managers: () => [],
      leaderAddr: () => undefined,
    });
    dispatcher.leadershipGained();
    while (this.node(name).status.state !== 'down') {
      await this.passAsync(500);
    }
    dispatcher.stop();
  }
}

/** Returns a view whose lists contain only this node. */
function viewWithOnly(tx: ReadTx, only: Node): ReadTx {
  return new Proxy(tx, {
    get: (_, name) => {
      if (name === 'list') {
        return (kind: Kind) => (kind === 'node' ? [only] : []);
      }
      const value: unknown = Reflect.get(tx, name, tx);
      return typeof value === 'function' ? (value.bind(tx) as unknown) : value;
    },
  });
}

const DAY_MS = 86_400_000;

function certificateOf(name: string, nowMs: number) {
  const issuedAtMs = nowMs - 20 * DAY_MS;
  const fingerprint = `sha256:${sha256Hex(new TextEncoder().encode(name))}`;
  return { issuedAtMs, expiresAtMs: issuedAtMs + 90 * DAY_MS, fingerprint };
}

function nodeFields(name: string, index: number) {
  const isManager = name.startsWith('manager');
  return {
    addr: `10.88.0.${String(index + 1)}`,
    spec: {
      role: isManager ? ('manager' as const) : ('worker' as const),
      availability: 'active' as const,
      labels: { zone: index % 2 === 0 ? 'east' : 'west' },
    },
    description: {
      hostname: name,
      platform: { architecture: 'x86_64', os: 'linux' },
      resources: { nanoCpus: 8_000_000_000, memoryBytes: 16 * 1024 ** 3 },
      engine: {
        version: '0.5.0',
        labels: { [UPGRADE_LABEL]: 'tar', [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) },
      },
    },
  };
}
