import type {
  BodyOf,
  CallInput,
  ClusterView,
  LogLine,
  Operation,
  ResponseOf,
  SecretView,
  ServiceView,
  TaskUsage,
} from '@skep/contract';
import { SwarmError, mergePatch } from '@skep/kernel';
import {
  Cluster,
  ClusterSpec,
  defaultClusterSpec,
  type Network,
  type Node,
  type RegistryCredentials,
  type ServiceSpec,
  type Task,
} from '@skep/model';

import type { SwarmLogOptions } from '../swarm/manager-logs.ts';
import type { SwarmApi } from '../swarm/swarm-api.ts';

/** Handlers of the manager operations that the Docker routes call. */
type Operations = {
  readonly [O in Operation]?: (
    input: Omit<CallInput<O>, 'body'> & { readonly body: BodyOf<O> },
  ) => ResponseOf<O>;
};

interface Stored {
  readonly id: string;
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly spec: { readonly name?: string | undefined };
}

/**
 * In-memory cluster that behaves like the managers: object versions, unique names, and references by ID, name or
 * prefix.
 */
export class FakeSwarm implements SwarmApi {
  readonly nodes = new Map<string, Node>();
  readonly services = new Map<string, ServiceView>();
  readonly tasks = new Map<string, Task>();
  readonly networks = new Map<string, Network>();
  readonly secrets = new Map<string, SecretView>();
  readonly configs = new Map<string, ResponseOf<'getConfig'>>();
  /** Secret data in base64, by ID. */
  readonly payloads = new Map<string, string>();
  /** Registry credentials, by service ID. */
  readonly registryCredentials = new Map<string, RegistryCredentials>();
  /** Thrown for every change that includes credentials. */
  credentialsError: SwarmError | undefined;
  usage: TaskUsage[] = [];
  logLines: LogLine[] = [];
  lastLogOptions: SwarmLogOptions | undefined;
  /** Thrown by every call while it is set. */
  failure: SwarmError | undefined;
  tokens = { worker: 'SWMTKN-1-w', manager: 'SWMTKN-1-m' };
  #index = 10;
  #ids = 0;
  #cluster: ClusterView;

  constructor(certificatePem = 'PEM') {
    this.#cluster = {
      ...this.#meta(),
      spec: defaultClusterSpec(),
      ca: { certificatePem, fingerprint: 'sha256:x' },
      addressPools: ['10.0.0.0/8'],
      subnetPrefixLength: 24,
      dataPathPort: 4789,
    };
    const node: Node = {
      ...this.#meta('node1'),
      spec: { role: 'manager', availability: 'active' },
      description: {
        hostname: 'h1',
        platform: { architecture: 'amd64', os: 'linux' },
        resources: { nanoCpus: 2e9, memoryBytes: 2e9 },
        engine: { version: '0.1.0' },
      },
      status: { state: 'ready', addr: '10.0.0.1' },
      manager: { raftId: 1, addr: '10.0.0.1:2377', reachability: 'reachable', isLeader: true },
    };
    this.nodes.set(node.id, node);
  }

  #meta(prefix = 'obj'): { id: string; version: number; createdAtMs: number; updatedAtMs: number } {
    this.#ids += 1;
    this.#index += 1;
    const id = `${prefix}${String(this.#ids)}`.padEnd(25, '0');
    return { id, version: this.#index, createdAtMs: 1_700_000_000_000, updatedAtMs: 1_700_000_000_000 };
  }

  #check(): void {
    if (this.failure !== undefined) {
      throw this.failure;
    }
  }

  #find<T extends Stored>(table: ReadonlyMap<string, T>, ref: string): T {
    this.#check();
    const all = [...table.values()];
    const found =
      table.get(ref) ??
      all.find((item) => item.spec.name === ref || this.#hostname(item) === ref) ??
      all.find((item) => item.id.startsWith(ref));
    if (found === undefined) {
      throw new SwarmError('not_found', `there is no object "${ref}"`);
    }
    return found;
  }

  #hostname(object: Stored): string | undefined {
    return this.nodes.get(object.id)?.description?.hostname;
  }

  #checkName(table: ReadonlyMap<string, Stored>, name: string | undefined, kind: string): void {
    this.#check();
    if (name === '' || name === undefined) {
      throw new SwarmError('invalid_argument', 'the request is invalid', {
        fields: [{ path: 'name', code: 'too_small', message: 'name must be provided' }],
      });
    }
    if ([...table.values()].some((item) => item.spec.name === name)) {
      throw new SwarmError('name_conflict', `a ${kind} named ${name} exists`);
    }
  }

  #nextVersion(
    object: Stored,
    version: string | number | undefined,
  ): { version: number; updatedAtMs: number } {
    if (version !== undefined && object.version !== Number(version)) {
      throw new SwarmError('version_conflict', `the object is at version ${String(object.version)}`);
    }
    this.#index += 1;
    return { version: this.#index, updatedAtMs: object.updatedAtMs + 1000 };
  }

  readonly call: SwarmApi['call'] = (async (operation: Operation, input: object = {}) => {
    this.#check();
    const handle = this.#operations[operation] as ((input: object) => unknown) | undefined;
    if (handle === undefined) {
      throw new SwarmError('unimplemented', `the fake swarm has no ${operation}`);
    }
    return handle(input);
  }) as SwarmApi['call'];

  unlockKey: string | undefined;

  #page<T>(table: ReadonlyMap<string, T>): { items: T[]; rev: number } {
    return { items: [...table.values()], rev: this.#index };
  }

  /** The bodies of the calls to `rotateCa`. */
  readonly caChanges: unknown[] = [];

  #changed<T>(item: T): { item: T; rev: number } {
    return { item, rev: this.#index };
  }

  #remove(table: Map<string, Stored>, ref: string): { rev: number } {
    table.delete(this.#find(table, ref).id);
    return { rev: this.#index };
  }

  readonly #operations: Operations = {
    getCluster: () => this.#cluster,
    patchCluster: ({ query, body: { caForceRotate, logDriver, ...patch } }) => {
      const next = this.#nextVersion(this.#cluster, query?.version);
      this.#cluster = {
        ...this.#cluster,
        ...next,
        caForceRotate: Cluster.shape.caForceRotate.parse(caForceRotate) ?? this.#cluster.caForceRotate,
        logDriver: Cluster.shape.logDriver.parse(
          logDriver ? mergePatch(this.#cluster.logDriver, logDriver) : this.#cluster.logDriver,
        ),
        spec: ClusterSpec.parse(mergePatch(this.#cluster.spec, patch)),
      };
      return this.#changed(this.#cluster);
    },
    rotateCa: ({ body }) => {
      this.caChanges.push(body);
      return { root: this.#cluster.ca };
    },
    getJoinTokens: () => this.tokens,
    rotateJoinToken: ({ body: { role } }) => {
      this.tokens = { ...this.tokens, [role]: `${this.tokens[role]}-rotated` };
      return this.tokens;
    },
    getUnlockKey: () => ({ unlockKey: this.unlockKey ?? null }),
    rotateUnlockKey: () => {
      this.unlockKey = `${this.unlockKey ?? ''}+`;
      return { unlockKey: this.unlockKey };
    },

    listNodes: () => this.#page(this.nodes),
    getNode: ({ params }) => this.#find(this.nodes, params.node),
    putNode: ({ params, query, body }) => {
      const node = this.#find(this.nodes, params.node);
      const changed = { ...node, ...this.#nextVersion(node, query?.version), spec: body };
      this.nodes.set(node.id, changed);
      return this.#changed(changed);
    },
    removeNode: ({ params, query }) => {
      const node = this.#find(this.nodes, params.node);
      if (node.status.state !== 'down' && query?.force !== true) {
        throw new SwarmError('failed_precondition', `node ${node.id} is not down and can't be removed`);
      }
      return this.#remove(this.nodes, node.id);
    },

    listServices: () => this.#page(this.services),
    getService: ({ params }) => this.#find(this.services, params.service),
    createService: ({ body: { registryLogin, ...spec } }) => {
      this.#checkCredentials(registryLogin);
      this.#checkName(this.services, spec.name, 'service');
      const meta = this.#meta('svc');
      this.#storeCredentials(meta.id, registryLogin);
      return this.#changed(
        this.#putService({
          ...meta,
          spec,
          specVersion: meta.version,
          endpoint: {
            mode: 'vip',
            ports: spec.endpoint?.ports ?? [],
            virtualIps: [],
          },
          tasks: { running: 0, desired: 0 },
        }),
      );
    },
    putService: ({ params, query, body: { registryLogin, ...spec } }) => {
      this.#checkCredentials(registryLogin);
      const service = this.#updateService(params.service, spec, query?.version);
      this.#storeCredentials(service.id, registryLogin);
      return this.#changed(service);
    },
    rollbackService: ({ params, query }) => {
      const { previousSpec } = this.#find(this.services, params.service);
      if (previousSpec === undefined) {
        throw new SwarmError(
          'failed_precondition',
          `service ${params.service} does not have a previous spec`,
        );
      }
      return this.#changed(this.#updateService(params.service, previousSpec, query?.version));
    },
    removeService: ({ params }) => {
      const { id } = this.#find(this.services, params.service);
      this.#removeTasks(id);
      return this.#remove(this.services, id);
    },

    listTaskUsage: ({ query = {} }) => {
      const requested = [query.id ?? [], query.name ?? []].flat();
      return {
        items: this.usage.filter(({ id, name }) => requested.includes(id) || requested.includes(`=${name}`)),
        rev: this.#index,
      };
    },

    listTasks: ({ query = {} }) => {
      const { service, node, desiredState } = query;
      const matches = (requested: string | readonly string[] | undefined, value: string): boolean =>
        requested === undefined || [requested].flat().includes(value);
      const items = [...this.tasks.values()].filter(
        (task) =>
          matches(service, task.serviceId) &&
          matches(node, task.nodeId ?? '') &&
          matches(desiredState, task.desiredState),
      );
      return { items, rev: this.#index };
    },
    getTask: ({ params }) => {
      const task = this.tasks.get(params.task);
      if (task === undefined) {
        throw new SwarmError('not_found', `there is no task "${params.task}"`);
      }
      return task;
    },

    listNetworks: () => this.#page(this.networks),
    getNetwork: ({ params }) => this.#find(this.networks, params.network),
    createNetwork: ({ body }) => {
      this.#checkName(this.networks, body.name, 'network');
      const network: Network = {
        ...this.#meta('net'),
        spec: body,
        vni: 4097,
        ipam: [{ subnet: '10.0.1.0/24', gateway: '10.0.1.1' }],
      };
      this.networks.set(network.id, network);
      return this.#changed(network);
    },
    removeNetwork: ({ params }) => this.#remove(this.networks, params.network),

    listSecrets: () => this.#page(this.secrets),
    getSecret: ({ params }) => this.#find(this.secrets, params.secret),
    createSecret: ({ body: { data, ...spec } }) => {
      this.#checkName(this.secrets, spec.name, 'secret');
      const secret = { ...this.#meta('sec'), spec: { ...spec, labels: { ...spec.labels } } };
      this.secrets.set(secret.id, secret);
      this.payloads.set(secret.id, data);
      return this.#changed(secret);
    },
    patchSecret: ({ params, query, body }) => {
      const secret = this.#find(this.secrets, params.secret);
      checkSameData(this.payloads.get(secret.id), body.data);
      const spec = { ...secret.spec, labels: { ...body.labels } };
      const changed = { ...secret, ...this.#nextVersion(secret, query?.version), spec };
      this.secrets.set(secret.id, changed);
      return this.#changed(changed);
    },
    removeSecret: ({ params }) => this.#remove(this.secrets, params.secret),

    listConfigs: () => ({
      items: [...this.configs.values()].map(({ data: _data, ...entry }) => entry),
      rev: this.#index,
    }),
    getConfig: ({ params }) => this.#find(this.configs, params.config),
    createConfig: ({ body: { data, ...spec } }) => {
      this.#checkName(this.configs, spec.name, 'config');
      const config = { ...this.#meta('cfg'), spec: { ...spec, labels: { ...spec.labels } } };
      this.configs.set(config.id, { ...config, data });
      return this.#changed(config);
    },
    patchConfig: ({ params, query, body }) => {
      const { data, ...config } = this.#find(this.configs, params.config);
      checkSameData(data, body.data);
      const spec = { ...config.spec, labels: { ...body.labels } };
      const changed = { ...config, ...this.#nextVersion(config, query?.version), spec };
      this.configs.set(config.id, { ...changed, data });
      return this.#changed(changed);
    },
    removeConfig: ({ params }) => this.#remove(this.configs, params.config),
  };

  #checkCredentials(credentials: RegistryCredentials | undefined): void {
    if (credentials !== undefined && this.credentialsError !== undefined) {
      throw this.credentialsError;
    }
  }

  #storeCredentials(serviceId: string, credentials: RegistryCredentials | undefined): void {
    if (credentials !== undefined) {
      this.registryCredentials.set(serviceId, credentials);
    }
  }

  /** Stores a service and recreates its tasks. */
  #putService(service: ServiceView): ServiceView {
    const { id, spec } = service;
    const replicas = spec.mode.type === 'replicated' ? spec.mode.replicas : 1;
    const stored = { ...service, tasks: { running: replicas, desired: replicas } };
    this.services.set(id, stored);
    this.#removeTasks(id);
    for (let slot = 1; slot <= replicas; slot += 1) {
      const meta = this.#meta('task');
      this.tasks.set(meta.id, {
        ...meta,
        serviceId: id,
        serviceName: spec.name,
        slot,
        nodeId: [...this.nodes.keys()][0] ?? '',
        spec: spec.task,
        specVersion: 1,
        labels: spec.labels ?? {},
        status: { state: 'running', atMs: Date.now(), message: 'started', container: { containerId: 'c' } },
        desiredState: 'running',
        networks: (spec.task.networks ?? []).map(({ target }) => ({
          networkId: target,
          addresses: [`10.0.1.${String(slot + 2)}/24`],
        })),
      });
    }
    return stored;
  }

  #updateService(ref: string, spec: ServiceSpec, version: string | number | undefined): ServiceView {
    const service = this.#find(this.services, ref);
    const next = this.#nextVersion(service, version);
    return this.#putService({ ...service, ...next, previousSpec: service.spec, spec });
  }

  #removeTasks(serviceId: string): void {
    for (const task of [...this.tasks.values()].filter((item) => item.serviceId === serviceId)) {
      this.tasks.delete(task.id);
    }
  }

  async *logs(options: SwarmLogOptions): AsyncGenerator<LogLine> {
    this.lastLogOptions = options;
    yield* this.logLines.filter((line) => (line.stream === 'stdout' ? options.stdout : options.stderr));
    if (options.follow) {
      await new Promise<void>((resolve) => {
        options.signal.addEventListener('abort', () => {
          resolve();
        });
      });
    }
  }
}

function checkSameData(stored: string | undefined, requested: string | undefined): void {
  if (requested !== undefined && requested !== stored) {
    throw new SwarmError('invalid_argument', 'only updates to Labels are allowed');
  }
}
