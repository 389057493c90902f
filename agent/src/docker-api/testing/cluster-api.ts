import type {
  BodyOf,
  CallInput,
  ClusterView,
  LogLine,
  NodeView,
  Operation,
  ResponseOf,
  ServiceView,
  TaskUsage,
} from '@skep/contract';
import { MiniCluster } from '@skep/controlplane/mini-cluster';
import { SwarmError, mergePatch } from '@skep/kernel';
import {
  Cluster,
  ClusterSpec,
  MANAGER_LEVEL,
  SESSION_LEVEL,
  SESSION_LEVEL_LABEL,
  type Node,
  type Service,
  type Secret,
  failoverSettingsOf,
} from '@skep/model';
import { setJoinTokens, updateCluster } from '@skep/orchestrator/admin/cluster/cluster';
import { removeNode, updateNode } from '@skep/orchestrator/admin/nodes/node';
import {
  requireCluster,
  resolveNetwork,
  resolveNode,
  resolvePayload,
  resolveService,
  resolveTask,
} from '@skep/orchestrator/core/commands/resolve';
import { createNetwork, removeNetwork } from '@skep/orchestrator/features/networks/network';
import { createPayload, removePayload, updatePayload } from '@skep/orchestrator/features/payloads/payload';
import {
  createService,
  removeService,
  rollbackService,
  updateService,
} from '@skep/orchestrator/features/services/service';
import { countTasks } from '@skep/reasons';
import { Store, type ReadTx, type WriteTx } from '@skep/store';

import type { SwarmLogOptions } from '../swarm/manager-logs.ts';
import type { SwarmApi } from '../swarm/swarm-api.ts';

type Input<O extends Operation> = Omit<CallInput<O>, 'body'> & { readonly body: BodyOf<O> };
type Handler<O extends Operation> = (
  tx: WriteTx,
  input: Input<O>,
  api: ClusterApi,
) => Omit<ResponseOf<O>, 'rev'>;
type PayloadKind = 'secret' | 'config';

export const NODE_ID = 'h1';

/** Serves the manager operations that the Docker routes call from the in-memory cluster. */
export class ClusterApi implements SwarmApi {
  usage: TaskUsage[] = [];
  logLines: LogLine[] = [];
  /** Thrown by every call while it is set. */
  failure: SwarmError | undefined;
  #cluster: MiniCluster | undefined;

  /** Starts on first use, because most tests need only the engine. */
  get cluster(): MiniCluster {
    return (this.#cluster ??= singleManager());
  }

  /** Continues from the snapshot of another instance, with other IDs and at a later time. */
  restore(snapshot: Uint8Array): void {
    const store = new Store();
    store.restore(snapshot);
    this.#cluster = new MiniCluster(2, { store, nowMs: 2_000_000 });
  }

  readonly call = (async (operation: Operation, input: object = {}) => {
    const handle = HANDLERS[operation];
    if (this.failure !== undefined || handle === undefined) {
      throw this.failure ?? new SwarmError('unimplemented', `the test cluster has no ${operation}`);
    }
    const response = this.cluster.run((tx) => handle(tx, input as never, this));
    if (!/^(get|list)/.test(operation)) {
      this.cluster.pass(1000);
    }
    return { ...response, rev: this.cluster.store.logIndex };
  }) as SwarmApi['call'];

  async *logs(options: SwarmLogOptions): AsyncGenerator<LogLine> {
    yield* this.logLines.filter((line) => (line.stream === 'stdout' ? options.stdout : options.stderr));
    if (options.follow) {
      await new Promise((resolve) => options.signal.addEventListener('abort', resolve));
    }
  }
}

function singleManager(): MiniCluster {
  const cluster = new MiniCluster();
  cluster.addNode(NODE_ID, { role: 'manager' });
  const engine = { version: '1', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } };
  cluster.run((tx) =>
    tx.patch('node', NODE_ID, {
      description: { ...resolveNode(tx, NODE_ID).description!, engine },
      manager: {
        raftId: 1,
        addr: '10.0.0.1:2377',
        reachability: 'reachable',
        isLeader: true,
        level: MANAGER_LEVEL,
      },
    }),
  );
  return cluster;
}

const HANDLERS: { readonly [O in Operation]?: Handler<O> } = {
  getCluster: (tx) => clusterView(requireCluster(tx)),
  patchCluster: (tx, { query, body }) => {
    const { spec, logDriver } = requireCluster(tx);
    const patched = mergePatch({ ...spec, logDriver }, body);
    const settings = Cluster.pick({ caForceRotate: true, logDriver: true }).strip().parse(patched);
    const input = { ...settings, spec: ClusterSpec.strip().parse(patched), ...versionOf(query) };
    return { item: clusterView(updateCluster(tx, input)) };
  },
  rotateCa: (tx) => ({ root: requireCluster(tx).ca }),
  getJoinTokens: (tx) => requireCluster(tx).joinTokens,
  rotateJoinToken: (tx, { body }) => setJoinTokens(tx, { [body.role]: 'SWMTKN-1-rotated' }).joinTokens,
  getUnlockKey: () => ({ unlockKey: null }),
  rotateUnlockKey: () => ({ unlockKey: 'SWMKEY-1-rotated' }),

  listNodes: (tx) => ({ items: tx.list('node').map((node) => nodeView(tx, node)) }),
  getNode: (tx, { params }) => nodeView(tx, resolveNode(tx, params.node)),
  putNode: (tx, { params, query, body }) => ({
    item: nodeView(tx, updateNode(tx, { ...params, ...versionOf(query), spec: body })),
  }),
  removeNode: (tx, { params, query }) => removeNode(tx, { ...params, force: query?.force === true }),

  listServices: (tx) => ({
    items: tx
      .list('service')
      .filter(({ pendingDelete }) => pendingDelete !== true)
      .map((service) => serviceView(tx, service)),
  }),
  getService: (tx, { params }) => serviceView(tx, resolveService(tx, params.service)),
  createService: (tx, { body: { registryLogin: _login, ...spec } }, { cluster }) => ({
    item: serviceView(tx, createService(tx, spec, cluster)),
  }),
  putService: (tx, { params, query, body: { registryLogin: _login, ...spec } }) => ({
    item: serviceView(tx, updateService(tx, { ...params, ...versionOf(query), spec })),
  }),
  rollbackService: (tx, { params, query }) => ({
    item: serviceView(tx, rollbackService(tx, { ...params, to: 'previous', ...versionOf(query) })),
  }),
  removeService: (tx, { params }) => removeService(tx, params.service),

  listTaskUsage: (_tx, { query = {} }, { usage }) => ({
    items: usage.filter(({ id, name }) => matches(query.id, id) && matches(query.name, `=${name}`)),
  }),
  listTasks: (tx, { query = {} }) => ({
    items: tx
      .list('task')
      .filter((task) => matches(query.service, task.serviceId) && matches(query.node, task.nodeId))
      .filter((task) => matches(query.desiredState, task.desiredState)),
  }),
  getTask: (tx, { params }) => resolveTask(tx, params.task),

  listNetworks: (tx) => ({ items: tx.list('network') }),
  getNetwork: (tx, { params }) => resolveNetwork(tx, params.network),
  createNetwork: (tx, { body }, { cluster }) => ({ item: createNetwork(tx, body, cluster) }),
  removeNetwork: (tx, { params }) => removeNetwork(tx, params.network),

  listSecrets: (tx) => ({ items: tx.list('secret').map(withoutData) }),
  getSecret: (tx, { params }) => withoutData(resolvePayload(tx, 'secret', params.secret)),
  createSecret: payloadCreator('secret'),
  patchSecret: (tx, input) => patchPayload(tx, 'secret', input.params.secret, input),
  removeSecret: (tx, { params }) => removePayload(tx, 'secret', params.secret),

  listConfigs: (tx) => ({ items: tx.list('config').map(withoutData) }),
  getConfig: (tx, { params }) => {
    const config = resolvePayload(tx, 'config', params.config);
    return { ...config, data: Buffer.from(config.data).toString('base64') };
  },
  createConfig: payloadCreator('config'),
  patchConfig: (tx, input) => patchPayload(tx, 'config', input.params.config, input),
  removeConfig: (tx, { params }) => removePayload(tx, 'config', params.config),
};

function payloadCreator(kind: PayloadKind): Handler<'createSecret'> {
  return (tx, { body: { data = '', ...spec } }, { cluster }) => ({
    item: createPayload(tx, kind, { spec, data: Buffer.from(data, 'base64') }, cluster),
  });
}

function patchPayload(
  tx: WriteTx,
  kind: PayloadKind,
  ref: string,
  input: Input<'patchSecret'> | Input<'patchConfig'>,
) {
  const spec = { ...resolvePayload(tx, kind, ref).spec, labels: { ...input.body.labels } };
  const data = input.body.data === undefined ? {} : { data: Buffer.from(input.body.data, 'base64') };
  return { item: updatePayload(tx, kind, { ref, spec, ...data, ...versionOf(input.query) }) };
}

const withoutData = ({ data: _data, ...payload }: Secret): Omit<Secret, 'data'> => payload;

const clusterView = ({ caRotation: _rotation, ...cluster }: Cluster): ClusterView => ({
  ...cluster,
  failover: failoverSettingsOf(cluster),
  deployerPermissions: cluster.deployerRights,
});

const nodeView = (tx: ReadTx, node: Node): NodeView => ({
  ...node,
  systemReserved: requireCluster(tx).systemReserved,
});

function serviceView(tx: ReadTx, service: Service): ServiceView {
  return {
    ...service,
    tasks: countTasks(service, tx.tasksByService(service.id), (id) => tx.get('node', id)),
  };
}

const versionOf = (query: { readonly version?: unknown } = {}): { version?: number } =>
  query.version === undefined ? {} : { version: Number(query.version) };

const matches = (filter: string | readonly string[] | undefined, value: string | undefined): boolean =>
  filter === undefined || [filter].flat().some((each) => each === value);
