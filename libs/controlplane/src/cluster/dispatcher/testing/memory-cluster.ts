import { defined } from '@skep/kernel';
import { WIREGUARD_LABEL } from '@skep/model';
import type {
  Attachment,
  Certificate,
  Cluster,
  Config,
  Network,
  Node,
  Secret,
  Service,
  Task,
  TaskState,
} from '@skep/model';
import type { StoreEvent } from '@skep/store';

import type { ChangedObject, AssignmentView } from '../assignments/assignment-view.ts';
import { ChangeCache } from '../assignments/change-cache.ts';
import { peerList } from '../assignments/sent-peers.ts';
import { networkIdsOf, reachOf } from '../assignments/wire-objects.ts';

const meta = (id: string, version: number) => ({ id, version, createdAtMs: 0, updatedAtMs: 0 });
export const NODES = ['n1', 'n2', 'n3'];
const NETWORKS = ['ingress', 'net1', 'net2'];
const STATES: TaskState[] = ['pending', 'assigned', 'running', 'shutdown', 'failed'];

export class MemoryCluster {
  readonly tasks = new Map<string, Task>();
  readonly services = new Map<string, Service>();
  readonly networks = new Map<string, Network>();
  readonly nodes = new Map<string, Node>();
  readonly secrets = new Map<string, Secret>();
  readonly configs = new Map<string, Config>();
  readonly attachments = new Map<string, Attachment>();
  readonly certificates = new Map<string, Certificate>();
  readonly clusters = new Map<string, Cluster>();
  changed: { readonly object: ChangedObject; readonly event: StoreEvent }[] = [];
  #version = 1;

  get view(): AssignmentView {
    const tasks = this.tasks;
    const shared = new ChangeCache();
    return {
      tasks: {
        get: (id) => tasks.get(id),
        onNode: (nodeId) => [...tasks.values()].filter((task) => task.nodeId === nodeId),
      },
      attachments: { get: (id) => this.attachments.get(id), all: () => this.attachments.values() },
      idsOnNetwork: (networkId) =>
        [...tasks.values(), ...this.attachments.values()]
          .filter((member) => networkIdsOf(member).includes(networkId))
          .map(({ id }) => id),
      services: { get: (id) => this.services.get(id) },
      servicesOn: (networkId) =>
        [...this.services.values()]
          .filter((service) => reachOf(service).includes(networkId))
          .map(({ id }) => id),
      networks: { get: (id) => this.networks.get(id), all: () => this.networks.values() },
      nodes: { get: (id) => this.nodes.get(id) },
      peers: peerList(shared, () => this.nodes.values()),
      secrets: { get: (id) => this.secrets.get(id) },
      configs: { get: (id) => this.configs.get(id) },
      cluster: () => this.clusters.get('cluster'),
      certificates: { get: (id) => this.certificates.get(id), all: () => this.certificates.values() },
      shared,
    };
  }

  tasksByService(serviceId: string): Task[] {
    return [...this.tasks.values()].filter((task) => task.serviceId === serviceId);
  }

  apply(step: Step): void {
    this.#version += 1;
    const id = `${step.kind}${String(step.index)}`;
    const networkId = NETWORKS[step.index % 3] ?? 'ingress';
    const nodeId = NODES[step.index % 3] ?? 'n1';
    switch (step.kind) {
      case 'task':
        this.#put('task', this.tasks, id, step.isGone ? undefined : this.#task(id, step));
        break;
      case 'report': {
        const task = this.tasks.get(`task${String(step.index)}`);
        if (task !== undefined) {
          const state = STATES[step.value % STATES.length] ?? 'running';
          this.#put('task', this.tasks, task.id, {
            ...task,
            status: { state, atMs: 1, message: '', ports: { listening: step.value % 2 === 0 ? [80] : [] } },
          });
        }
        break;
      }
      case 'attachment':
        this.#put('attachment', this.attachments, id, step.isGone ? undefined : this.#attachment(id, step));
        break;
      case 'network':
        this.#put(
          'network',
          this.networks,
          networkId,
          step.isGone ? undefined : this.#network(networkId, step),
        );
        break;
      case 'node':
        this.#put('node', this.nodes, nodeId, step.isGone ? undefined : this.#node(nodeId, step));
        break;
      case 'secret': {
        const secret = { ...meta(id, this.#version), spec: { name: id }, data: new Uint8Array([step.value]) };
        this.#put('secret', this.secrets, id, step.isGone ? undefined : secret);
        break;
      }
      case 'service':
        this.#put('service', this.services, id, step.isGone ? undefined : this.#service(id, step));
        break;
      case 'certificate':
        this.#put(
          'certificate',
          this.certificates,
          id,
          step.isGone ? undefined : this.#certificate(id, step),
        );
        break;
      case 'cluster':
        this.#put('cluster', this.clusters, 'cluster', clusterOf(step));
        break;
    }
  }

  #put<T extends object>(
    kind: ChangedObject['kind'],
    table: Map<string, T>,
    id: string,
    next: T | undefined,
  ): void {
    const former = table.get(id);
    if (next === undefined) {
      table.delete(id);
    } else {
      table.set(id, next);
    }
    const formerNetworkIds =
      former !== undefined && 'networks' in former ? networkIdsOf(former as unknown as Task) : undefined;
    this.changed.push({
      object: defined<ChangedObject>({ kind, id, formerNetworkIds }),
      event: defined({ kind, op: 'update', id, old: former, new: next }) as unknown as StoreEvent,
    });
  }

  #certificate(id: string, { value }: Step): Certificate {
    const bundle = {
      hosts: ['a.test'],
      chainPem: String(value),
      keyPem: 'key',
      issuer: '',
      notBeforeMs: 0,
      notAfterMs: value,
    };
    return { ...meta(id, this.#version), name: id, source: 'acme', ...(value % 4 === 0 ? {} : { bundle }) };
  }

  #attachment(id: string, step: Step): Attachment {
    return {
      ...meta(id, this.#version),
      nodeId: NODES[step.index % 3] ?? 'n1',
      containerId: id,
      name: `name-${id}`,
      isRunning: step.value % 2 === 0,
      networks: NETWORKS.filter((_, bit) => (step.value & (1 << bit)) !== 0).map((networkId) => ({
        networkId,
        addresses: [`10.1.0.${String(step.index + 100)}/24`],
      })),
    };
  }

  #network(id: string, step: Step): Network {
    return {
      ...meta(id, this.#version),
      spec: {
        name: id,
        ingress: id === 'ingress',
        ...(step.value >= 32 ? { driverOpts: { encrypted: '' } } : {}),
      },
      ...(step.value % 4 === 0
        ? {}
        : { vni: 4096 + step.index, ipam: [{ subnet: '10.1.0.0/24', gateway: '10.1.0.1' }] }),
    };
  }

  #node(id: string, step: Step): Node {
    const labels = { [WIREGUARD_LABEL]: `${String(step.value % 10).repeat(42)}A=,7947,0` };
    const description = {
      hostname: id,
      platform: {},
      resources: { nanoCpus: 0, memoryBytes: 0 },
      engine: { version: '', labels },
    };
    return {
      ...(step.value >= 32 ? { description } : {}),
      ...meta(id, this.#version),
      spec: {
        role: 'worker',
        availability: step.value % 16 >= 12 ? 'drain' : 'active',
        labels: step.value % 3 === 0 ? { edge: '' } : {},
      },
      status: { state: step.value % 2 === 0 ? 'ready' : 'down', addr: `10.0.0.${String(step.index)}:1` },
    };
  }

  #task(id: string, step: Step): Task {
    const networkIds = NETWORKS.filter((_, bit) => (step.value & (1 << bit)) !== 0);
    return {
      ...meta(id, this.#version),
      serviceId: 'service1',
      serviceName: 'web',
      slot: step.index + 1,
      nodeId: NODES[step.value % 3] ?? 'n1',
      spec: {
        container: {
          image: 'busybox',
          secrets: secretsOf(step),
        },
      },
      // A task's spec is immutable, so a new version represents another task.
      specVersion: step.value,
      status: { state: STATES[step.value % STATES.length] ?? 'running', atMs: 0, message: '' },
      desiredState: step.value % 7 === 0 ? 'shutdown' : 'running',
      networks: networkIds.map((networkId) => ({
        networkId,
        addresses: [`10.1.0.${String(step.index + 2)}/24`],
      })),
    };
  }

  #service(id: string, step: Step): Service {
    return {
      ...meta(id, this.#version),
      spec: {
        name: id,
        labels:
          step.value % 3 === 0
            ? {}
            : { 'skep.domain': `d${String(step.value)}.test`, 'skep.domain.basic-auth': 's' },
        mode: { type: 'global' },
        task: {
          container: {
            image: 'x',
            secrets: secretsOf(step),
            stopGracePeriodNs: step.value,
            stopSignal: `SIG${String(step.value % 2)}`,
          },
          networks: [{ target: 'net1', aliases: ['alias'] }],
        },
      },
      specVersion: 1,
      endpoint: {
        mode: 'vip',
        ports:
          step.value % 2 === 0
            ? []
            : [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' }],
        virtualIps: [{ networkId: 'net1', address: `10.1.0.${String(100 + step.index)}/24` }],
      },
    };
  }
}

function secretsOf({ value }: Step): NonNullable<Task['spec']['container']['secrets']> {
  const file = { name: 's', uid: '0', gid: '0', mode: 0o444 };
  return [{ secretId: `secret${String(value % 3)}`, secretName: 's', file }];
}

/** Has only the fields that assignments depend on. */
function clusterOf({ value, isGone }: Step): Cluster {
  const proxy = defined({
    httpPort: 80,
    httpsPort: 443 + (value % 2),
    trustedProxies: [],
    nodeLabel: value % 3 === 0 ? 'edge' : undefined,
    consoleDomain: isGone ? undefined : 'skep.test',
  });
  return {
    ca: { keyPem: 'key' },
    proxy,
    acmeThumbprint: String(value % 5),
    portReadiness: value % 4 > 0,
    networkKeyGeneration: value >> 5,
  } as unknown as Cluster;
}

export interface Step {
  readonly kind:
    | 'task'
    | 'report'
    | 'network'
    | 'node'
    | 'secret'
    | 'service'
    | 'attachment'
    | 'certificate'
    | 'cluster';
  readonly index: number;
  readonly value: number;
  readonly isGone: boolean;
}
