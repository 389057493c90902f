import { Prng, newObjectId } from '@skep/kernel';
import { isUpdatePaused, isUpdating, rollbackTarget, type ServiceSpec, type UpdateConfig } from '@skep/model';
import { updateNode } from '@skep/orchestrator/admin/nodes/node';
import { createNetwork, removeNetwork } from '@skep/orchestrator/features/networks/network';
import {
  createService,
  removeService,
  restartService,
  rollbackService,
  scaleService,
  updateService,
} from '@skep/orchestrator/features/services/service';
import type { WriteTx } from '@skep/store';

import type { Command } from './requests.ts';
import type { WorldContext } from './world-context.ts';
import type { WorldExtension } from './world-extension.ts';

/** Commands also resolve ID prefixes. No ID has capitals, so they never select the service of another extension. */
const NAMES = ['A', 'B', 'C', 'D'];
const NETWORKS = ['x', 'y', 'z'];
/** Few enough that services compete for the same address. */
const ADDRESSES = ['2', '3', '4', '5'];
const IMAGES = [
  'good:1',
  'good:2',
  'good:3',
  'crash:1',
  'absent:1',
  'nostart:1',
  'done:1',
  'slow:1',
  'sick:1',
];
/** Whether the service's tasks start and keep running. */
const isGood = ({ task }: ServiceSpec): boolean => /^(good|slow):/.test(task.container.image);

const subnetOf = (network: string): string => `10.99.${String(NETWORKS.indexOf(network))}.0/24`;

function addressOn(network: string, last: string | undefined): { readonly ipv4Address?: string } {
  return last === undefined ? {} : { ipv4Address: subnetOf(network).replace('0/24', last) };
}

interface WorkloadContext {
  readonly world: WorldContext & { readonly seed: number };
  readonly random: Prng;
}

export const SERVICE_EXTENSIONS = {
  users: (context: WorkloadContext): WorldExtension => new Workload(context),
};

/** Generates random user commands for services, networks and nodes. */
class Workload implements WorldExtension {
  readonly #random: Prng;
  readonly #addresses: Prng;
  readonly #env: { readonly newId: () => string };
  readonly #nodeIds: readonly string[];

  constructor({ world, random }: WorkloadContext) {
    const ids = new Prng(world.seed).fork('ids');
    this.#random = random;
    this.#addresses = random.fork('addresses');
    this.#env = {
      newId: () => newObjectId((count) => Uint8Array.from({ length: count }, () => ids.nextInt(256))),
    };
    this.#nodeIds = world.hosts.map(({ nodeId }) => nodeId);
  }

  nextCommand(): Command {
    const name = this.#random.pick(NAMES);
    const draw = this.#random.pick([
      () => this.#create(name),
      () => this.#create(name),
      () => this.#scale(name),
      () => this.#update(name),
      () => this.#update(name),
      (): Command => (tx) => rollbackService(tx, { service: name }),
      (): Command => (tx) => restartService(tx, { service: name }),
      (): Command => (tx) => removeService(tx, name),
      () => this.#network(),
      () => this.#availability(),
    ]);
    return draw();
  }

  #create(name: string): Command {
    const random = this.#random;
    const requestedNetworks = NETWORKS.filter(() => random.chance(0.4));
    const spec: Omit<ServiceSpec, 'task'> = {
      name,
      mode: random.chance(0.2) ? { type: 'global' } : { type: 'replicated', replicas: random.nextInt(9) },
      update: this.#policy(),
      rollback: this.#policy(),
      endpoint: {
        ports: random.chance(0.3) ? [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' }] : [],
      },
    };
    const task: ServiceSpec['task'] = {
      container: { image: random.pick(['good:1', 'good:1', 'crash:1']) },
      resources: { reservations: { nanoCpus: 1e8, memoryBytes: 64 * 1024 ** 2 } },
      restart: { delayNs: random.pick([3e8, 1e9, 5e9]) },
      placement: {
        ...(random.chance(0.15)
          ? { constraints: [`node.labels.zone != ${random.pick(this.#nodeIds)}`] }
          : {}),
        ...(random.chance(0.15) ? { maxReplicasPerNode: 1 + random.nextInt(3) } : {}),
      },
    };
    const address = this.#address(0.6);
    return (tx) => {
      const networks = requestedNetworks
        .filter((target) => tx.byName('network', target) !== undefined)
        .map((target) => ({ target, ...addressOn(target, address) }));
      return createService(tx, { ...spec, task: { ...task, networks } }, this.#env);
    };
  }

  /** Draws the last octet of a static address, or undefined for a dynamic one. */
  #address(share: number): string | undefined {
    return this.#addresses.chance(share) ? this.#addresses.pick(ADDRESSES) : undefined;
  }

  #policy(): UpdateConfig {
    const random = this.#random;
    return {
      parallelism: random.pick([0, 1, 2, 3]),
      delayNs: random.pick([0, 0, 1e9]),
      monitorNs: random.pick([0, 1e9, 5e9]),
      failureAction: random.pick(['pause', 'continue', 'rollback']),
      order: random.chance(0.3) ? 'start-first' : 'stop-first',
    };
  }

  #scale(service: string): Command {
    const replicas = this.#random.nextInt(10);
    return (tx) => scaleService(tx, { service, replicas });
  }

  #update(service: string): Command {
    const image = this.#random.pick(IMAGES);
    const policy = this.#random.chance(0.3) ? this.#policy() : undefined;
    const address = this.#address(0.5);
    const replicaLimit = this.#random.chance(0.2)
      ? { maxReplicasPerNode: 1 + this.#random.nextInt(3) }
      : undefined;
    return (tx) => {
      const found = tx.byName('service', service);
      return found === undefined
        ? undefined
        : updateService(tx, {
            service,
            spec: {
              ...found.spec,
              task: {
                ...found.spec.task,
                container: { image },
                networks: (found.spec.task.networks ?? []).map((network) => ({
                  ...network,
                  ...addressOn(tx.get('network', network.target)?.spec.name ?? '', address),
                })),
                placement: { ...found.spec.task.placement, ...replicaLimit },
              },
              update: { ...found.spec.update, ...policy },
            },
          });
    };
  }

  #network(): Command {
    const name = this.#random.pick(NETWORKS);
    const isNew = this.#random.chance(0.6);
    const ipam = { configs: [{ subnet: subnetOf(name) }] };
    return (tx) => (isNew ? createNetwork(tx, { name, ipam }, this.#env) : removeNetwork(tx, name));
  }

  #availability(): Command {
    const node = this.#random.pick(this.#nodeIds);
    const availability = this.#random.pick(['active', 'active', 'pause', 'drain'] as const);
    return (tx) => {
      const found = tx.get('node', node);
      return found === undefined
        ? undefined
        : updateNode(tx, { node, spec: { ...found.spec, availability } });
    };
  }
}

/** Marks a service that its own extension repairs. */
export const NO_REPAIR_LABEL = 'sim.no-repair';

/**
 * Activates all nodes and gives broken services a working image, so that all services can run. Healthy services are not
 * touched, so that the cluster's own leftovers remain visible.
 */
export function repairAll(tx: WriteTx): void {
  for (const { id, spec } of tx.list('node')) {
    updateNode(tx, { node: id, spec: { ...spec, availability: 'active' } });
  }
  for (const service of tx
    .list('service')
    .filter(({ spec }) => spec.labels?.[NO_REPAIR_LABEL] === undefined)) {
    const { id, spec, pendingDelete } = service;
    // A failing update would return to a broken spec.
    const mayRollBack = isUpdating(service) && !isGood(rollbackTarget(service)?.spec ?? spec);
    const steps = spec.task.container.hooks?.preStart && { hooks: { preStart: [{ image: 'done:9' }] } };
    if (
      pendingDelete !== true &&
      (isUpdatePaused(service) || steps !== undefined || mayRollBack || !isGood(spec))
    ) {
      const { mounts } = spec.task.container;
      const task = {
        ...spec.task,
        container: { image: 'good:9', ...steps, ...(mounts === undefined ? {} : { mounts }) },
      };
      updateService(tx, { service: id, spec: { ...spec, task } });
    }
  }
}
