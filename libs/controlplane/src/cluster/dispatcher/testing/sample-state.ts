import { defined } from '@skep/kernel';
import { SESSION_LEVEL_LABEL } from '@skep/model';
import type { Attachment, Certificate, Cluster, Network, Node, Service, Task, TaskState } from '@skep/model';
import { WIREGUARD_LABEL } from '@skep/model/network-encryption';
import type { StoreEvent, Kind, NewObject, ObjectOf } from '@skep/store';
import type { AssignmentChange } from '@skep/wire';

import { MemoryState } from '../../../consensus/state/testing/memory-state.ts';
import { aCluster } from '../../loops/testing/mini-cluster.ts';
import { AssignmentFeeds } from '../assignments/assignment-feed.ts';
import { AssignmentSet } from '../assignments/assignment-set.ts';
import type { ChangedObject, AssignmentView } from '../assignments/assignment-view.ts';
import { ChangeCache } from '../assignments/change-cache.ts';
import { NetworkIndex, assignmentView, indexEvent } from '../assignments/network-index.ts';
import { runsProxy } from '../assignments/proxy-assignments.ts';

export const NODES = ['n1', 'n2', 'n3'];
const NETWORKS = ['ingress', 'net1', 'net2'];
const STATES: TaskState[] = ['pending', 'assigned', 'running', 'shutdown', 'failed'];

/** Writes sample objects to the store. No control loop runs, so they stay as written. */
export class SampleState extends MemoryState {
  changed: { readonly object: ChangedObject; readonly event: StoreEvent }[] = [];
  readonly #indexes = {
    members: new NetworkIndex(),
    services: new NetworkIndex(),
    encryptedNodeIds: new Set<string>(),
  };

  constructor() {
    super();
    this.store.onApplied(({ events }) => {
      for (const event of events) {
        this.changed.push({ object: indexEvent(this.#indexes, event)!, event });
      }
    });
  }

  get assignments(): AssignmentView {
    return assignmentView(this.view, this.#indexes, new ChangeCache());
  }

  /** Computes all assignments of a node from scratch. */
  assignmentsOf(nodeId: string): AssignmentChange[] {
    const view = this.assignments;
    const feed = new AssignmentFeeds().of(view, runsProxy(view, nodeId));
    while (!feed.build(view)) {
      // Each step adds some objects.
    }
    return [...feed.log.all(nodeId), ...new AssignmentSet(nodeId).complete(view)];
  }

  /** Creates or replaces an object. */
  put<K extends Kind>(kind: K, object: NewObject<ObjectOf[K]> & { readonly id: string }): void {
    const version = this.view.get(kind, object.id)?.version;
    this.run((tx) =>
      version === undefined
        ? tx.create(kind, object)
        : tx.update(kind, { ...object, version } as ObjectOf[K]),
    );
  }

  /** @throws SwarmError `version_conflict` if the step removes an object that is in use. */
  apply(step: Step): void {
    const { kind, value } = step;
    const id = idOf(step);
    if (kind === 'report') {
      const status = {
        state: stateOf(step),
        atMs: 1,
        message: '',
        ports: { listening: value % 2 === 0 ? [80] : [] },
      };
      this.run((tx) => tx.get('task', id) && tx.patch('task', id, { status }));
    } else if (step.isGone === true && kind !== 'cluster') {
      this.run((tx) => tx.remove(kind, id));
    } else {
      dependenciesOf(step)
        .filter((other) => this.view.get(other.kind, idOf(other)) === undefined)
        .forEach((other) => this.apply({ ...other, value }));
      this.put(kind, SAMPLES[kind](id, step));
    }
  }
}

function idOf({ kind, index }: Pick<Step, 'kind' | 'index'>): string {
  const ids: Record<string, string | undefined> = {
    network: NETWORKS[index % 3],
    node: NODES[index % 3],
    cluster: 'cluster',
    project: `p${String(index % 2)}`,
  };
  return ids[kind] ?? `${kind === 'report' ? 'task' : kind}${String(index)}`;
}

/** Returns the objects that must exist before the store accepts a sample. */
function dependenciesOf(step: Step): { kind: 'node' | 'network' | 'secret'; index: number }[] {
  const network = (id: string) => ({ kind: 'network', index: NETWORKS.indexOf(id) }) as const;
  if (step.kind === 'attachment') {
    return [{ kind: 'node', index: step.index }, ...networksOf(step).map(network)];
  }
  return step.kind === 'service' ? [network('net1'), { kind: 'secret', index: step.value % 3 }] : [];
}

const stateOf = ({ value }: Step): TaskState => STATES[value % STATES.length]!;
const networksOf = ({ value }: Step): string[] => NETWORKS.filter((_id, bit) => (value & (1 << bit)) !== 0);

const SAMPLES = {
  cluster: (_id: string, step: Step) => clusterOf(step),
  project: (id: string) => ({ id, name: id }),
  secret: (id: string, { value }: Step) => ({ id, spec: { name: id }, data: new Uint8Array([value]) }),

  certificate(id: string, { value }: Step): NewObject<Certificate> {
    const bundle = {
      hosts: ['a.test'],
      chainPem: String(value),
      keyPem: 'key',
      issuer: '',
      notBeforeMs: 0,
      notAfterMs: value,
    };
    return { id, name: id, source: 'acme', ...(value % 4 === 0 ? {} : { bundle }) };
  },

  attachment(id: string, step: Step): NewObject<Attachment> {
    return {
      id,
      nodeId: NODES[step.index % 3] ?? 'n1',
      containerId: id,
      name: `name-${id}`,
      isRunning: step.value % 2 === 0,
      networks: networksOf(step).map((networkId) => ({
        networkId,
        addresses: [`10.1.0.${String(step.index + 100)}/24`],
      })),
    };
  },

  network(id: string, step: Step): NewObject<Network> {
    return {
      id,
      spec: {
        name: id,
        ingress: id === 'ingress',
        ...(step.value >= 32 ? { driverOpts: { encrypted: '' } } : {}),
      },
      ...(step.value % 4 === 0
        ? {}
        : { vni: 4096 + (step.index % 3), ipam: [{ subnet: '10.1.0.0/24', gateway: '10.1.0.1' }] }),
    };
  },

  node(id: string, step: Step): NewObject<Node> {
    const labels = {
      [WIREGUARD_LABEL]: `${String(step.value % 10).repeat(42)}A=,7947,0`,
      [SESSION_LEVEL_LABEL]: step.value >= 48 ? '10' : '0',
    };
    const description = {
      hostname: id,
      platform: {},
      resources: { nanoCpus: 0, memoryBytes: 0 },
      engine: { version: '', labels },
    };
    return {
      ...(step.value >= 32 ? { description } : {}),
      ...(step.value % 11 === 10 && step.value !== 32 && { hasEncryptedLinks: true }),
      id,
      spec: {
        role: 'worker',
        availability: step.value % 16 >= 12 ? 'drain' : 'active',
        labels: step.value % 3 === 0 ? { edge: '' } : {},
      },
      status: {
        state: step.value % 2 === 0 ? 'ready' : 'down',
        sinceMs: step.value,
        addr: `10.0.0.${String(step.index)}:1`,
      },
    };
  },

  task(id: string, step: Step): NewObject<Task> {
    return {
      id,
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
      ...(step.value >= 40 && {
        endpointPorts: [{ protocol: 'tcp', targetPort: 80, publishedPort: step.value, publishMode: 'host' }],
      }),
      status: { state: stateOf(step), atMs: 0, message: '' },
      desiredState: step.value % 7 === 0 ? 'shutdown' : 'running',
      networks: networksOf(step).map((networkId) => ({
        networkId,
        addresses: [`10.1.0.${String(step.index + 2)}/24`],
      })),
    };
  },

  service(id: string, step: Step): NewObject<Service> {
    return {
      id,
      spec: {
        name: id,
        labels:
          step.value % 3 === 0
            ? step.value >= 40
              ? { 'skep.network.allow-from': `*:${String(step.value)}` }
              : {}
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
      ...(step.value % 4 >= 2 && { hasSafeDefaults: true }),
      endpoint: {
        mode: 'vip',
        ports:
          step.value % 2 === 0
            ? []
            : [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080 + step.index, publishMode: 'ingress' }],
        virtualIps: [{ networkId: 'net1', address: `10.1.0.${String(200 + step.index)}/24` }],
      },
    };
  },
};

function secretsOf({ value }: Step): NonNullable<Task['spec']['container']['secrets']> {
  const file = { name: 's', uid: '0', gid: '0', mode: 0o444 };
  return [{ secretId: `secret${String(value % 3)}`, secretName: 's', file }];
}

function clusterOf({ value, isGone }: Step): NewObject<Cluster> {
  const proxy = defined<NonNullable<Cluster['proxy']>>({
    httpPort: 80,
    httpsPort: 443 + (value % 2),
    trustedProxies: [],
    nodeLabel: value % 3 === 0 ? 'edge' : undefined,
    consoleDomain: isGone === true ? undefined : 'skep.test',
  });
  return {
    ...aCluster(),
    proxy,
    acmeThumbprint: String(value % 5),
    portReadiness: value % 4 > 0,
    networkKeyGeneration: value >> 5,
  };
}

export interface Step {
  readonly kind: Exclude<ChangedObject['kind'], 'config'> | 'report';
  readonly index: number;
  readonly value: number;
  readonly isGone?: boolean;
}
