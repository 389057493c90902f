import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import {
  ImageIndex,
  ImageResolver,
  Leadership,
  encryptBackup,
  withAdmission,
  withHistory,
  type Backup,
  type ControlPlane,
  type ControlPlaneStatus,
  type DutyRole,
  type ForwardedResponse,
  type ForwardedRequest,
  type ForwardedRequestHandler,
  type LeaderDuty,
  type ManagerInfo,
  type NodeVolumes,
  type RetainedLogsResult,
  type ServerCertificate,
  type StreamChannel,
  type StreamRequest,
  type UpdateContext,
  type UpdateResult,
  type UsageView,
} from '@skep/controlplane';
import { ClusterBackups } from '@skep/controlplane/backups';
import { PackageStore } from '@skep/controlplane/upgrades';
import { processTimers } from '@skep/io/timers';
import { SwarmError, defined, newObjectId } from '@skep/kernel';
import { DEFAULT_CLUSTER_SETTINGS, type AuditHead, type HistoryEntry } from '@skep/model';
import { defaultClusterSpec } from '@skep/model/defaults';
import type { SetReport } from '@skep/orchestrator';
import { createCluster } from '@skep/orchestrator/admin/cluster/cluster';
import { updateNode } from '@skep/orchestrator/admin/nodes/node';
import {
  Store,
  encodeEntry,
  toEntry,
  type Entry,
  type ReadTx,
  type Subscription,
  type WatchOptions,
  type WriteTx,
} from '@skep/store';
import { filterRetainedTasks, type RetainedLogsFilter } from '@skep/wire';

import { MANAGER_REPORT_PATH } from '../src/health/manager-reports.ts';
import { historyCipherOf } from '../src/history/cluster-cipher.ts';
import type { HistoryCipher } from '../src/history/history-cipher.ts';
import { FakeStream } from './fake-stream.ts';

/** Features that need agents, registries or capacity are off. A test turns on those that it covers. */
const SETTINGS = {
  ...DEFAULT_CLUSTER_SETTINGS,
  volumeFailover: true,
  restrictLoopback: false,
  publishIpv6: false,
  portTakeoverDelayMs: 0,
  strictNodeAddresses: false,
  maskSensitiveValues: false,
  logDriver: { name: 'json-file' },
  portReadiness: false,
  startFirst: false,
  pinDigests: false,
  historyRetentionMs: 0,
  systemReserved: { nanoCpus: 0, memoryBytes: 0 },
};

const newId = (): string => newObjectId((count) => randomBytes(count));

/** Managers without Raft or control loops, for tests of the API. They share one store. */
export class FakeCluster {
  readonly managers: FakeManager[] = [];
  readonly clusterId = newId();
  leader: FakeManager | undefined;
  /** Incremented by every election. */
  term = 1;
  readonly store = new Store();
  /** The clock for new log entries. */
  nowMs: () => number;
  /** If set, updates wait until it resolves. */
  gate: Promise<void> | undefined;
  hasQuorum = true;

  constructor(count = 1, nowMs = (): number => Date.now()) {
    this.nowMs = nowMs;
    for (let index = 0; index < count; index += 1) {
      this.managers.push(new FakeManager(this, index + 1));
    }
    this.leader = this.managers[0];
    this.commit((tx) => {
      createCluster(
        tx,
        {
          id: this.clusterId,
          spec: defaultClusterSpec('test'),
          ca: { certificatePem: 'CERT', keyPem: 'CANARY-ca-key', fingerprint: 'sha256:00' },
          joinTokens: { worker: 'SWMTKN-1-worker', manager: 'SWMTKN-1-manager' },
          addressPools: ['10.0.0.0/8'],
          subnetPrefixLength: 24,
          dataPathPort: 4789,
          ...SETTINGS,
        },
        { newId },
      );
      for (const manager of this.managers) {
        tx.create('node', {
          id: manager.nodeId,
          spec: { name: manager.name, role: 'manager', availability: 'active' },
          status: { state: 'ready', addr: '127.0.0.1' },
        });
      }
    });
    this.leader?.notifyStatus();
  }

  get first(): FakeManager {
    return this.managers[0]!;
  }

  get logIndex(): number {
    return this.store.logIndex;
  }

  commit<T>(fn: (tx: WriteTx) => T, requestId?: string): { value: T; rev: number } {
    const planned = this.store.plan(fn, { nowMs: this.nowMs() });
    const entry = toEntry(planned, defined({ newId, requestId }));
    this.apply(entry);
    return { value: planned.value, rev: this.store.logIndex };
  }

  apply(entry: Entry): void {
    const { error } = this.store.apply(encodeEntry(entry), this.logIndex + 1);
    if (error !== undefined) {
      throw error;
    }
  }

  elect(leader: FakeManager | undefined): void {
    this.leader = leader;
    this.term += 1;
    this.managers.forEach((manager) => {
      manager.notifyStatus();
    });
  }
}

/** Fake control plane over a real store. */
export class FakeManager implements ControlPlane {
  readonly nodeId = newId();
  readonly name: string;
  readonly store: Store;
  readonly cluster: FakeCluster;
  readonly raftId: number;
  readonly backups: ClusterBackups;
  /** Disk state that `status` reports. */
  disk: ControlPlaneStatus['disk'] = 'ok';
  handler: ForwardedRequestHandler | undefined;
  readonly forwarded: ForwardedRequest[] = [];
  /** Resource usage of nodes and tasks that `usage` returns. */
  usageView: UsageView = {
    node: () => undefined,
    task: () => undefined,
    route: () => undefined,
    requests: () => undefined,
  };
  /** Images on each node. */
  readonly imageIndex = new ImageIndex();
  readonly images = new ImageResolver({
    index: this.imageIndex,
    clock: { monotonicMs: () => performance.now() },
    view: (fn) => this.view(fn),
  });
  readonly logins: ControlPlane['logins'] = { credentialsOf: () => Promise.resolve([]) };
  /** `TestApiServer.stop` removes the directory. */
  readonly packages = new PackageStore(join(tmpdir(), `skep-shelf-${newId()}`));
  /** The logs that the nodes retain, newest first, and the nodes that do not respond to a search. */
  retainedLogs: Pick<RetainedLogsResult, 'tasks' | 'missing'> = { tasks: [], missing: [] };
  /** Implements `openStream`. */
  streams: (request: StreamRequest) => FakeStream = () => {
    throw new SwarmError('unavailable', 'no agent answers');
  };
  readonly #leadership = new Leadership([]);
  readonly #onStatus = new Set<(status: ControlPlaneStatus) => void>();

  constructor(cluster: FakeCluster, raftId: number) {
    this.cluster = cluster;
    this.store = cluster.store;
    this.raftId = raftId;
    this.name = `manager-${String(raftId)}`;
    const ignore = (): void => undefined;
    this.backups = new ClusterBackups({
      newId,
      nodeId: this.nodeId,
      clusterId: cluster.clusterId,
      clock: { nowMs: () => Date.now(), monotonicMs: () => performance.now() },
      timers: processTimers,
      log: { debug: ignore, info: ignore, warn: ignore },
      imageIndex: this.imageIndex,
      view: (fn) => this.view(fn),
      update: (context, fn) => this.update(context, fn),
      onApplied: (callback) => this.store.onApplied(callback),
      confirmLeadership: () => this.catchUp(),
      nodes: () => this.volumes,
      encryptState: (passphrase, history) => this.backup(passphrase, history),
    });
    this.addDuty(this.backups);
  }

  addDuty(duty: LeaderDuty, role?: DutyRole): () => void {
    return this.#leadership.add(duty, role);
  }

  start(): Promise<void> {
    return Promise.resolve();
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  view<T>(fn: (tx: ReadTx) => T): T {
    return fn(this.store.view());
  }

  async update<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>> {
    await this.cluster.gate;
    if (this.cluster.leader !== this) {
      throw new SwarmError('not_leader', 'this manager is not the leader');
    }
    if (!this.cluster.hasQuorum) {
      throw new SwarmError('unavailable', 'no majority of the managers answers');
    }
    return this.cluster.commit(withHistory(context, withAdmission(fn)), context.requestId);
  }

  appliedRev(): number {
    return this.store.logIndex;
  }

  waitApplied(): Promise<void> {
    return Promise.resolve();
  }

  status(): ControlPlaneStatus {
    const { leader, clusterId, managers } = this.cluster;
    return defined({
      nodeId: this.nodeId,
      clusterId,
      raftId: this.raftId,
      role: leader === this ? 'leader' : 'follower',
      term: this.cluster.term,
      isLeader: leader === this,
      isReady: leader !== undefined,
      leader: leader?.info(),
      managers: managers.map((manager) => ({
        ...manager.info(),
        ...(leader === this ? { matchIndex: manager.store.logIndex } : {}),
      })),
      appliedRev: this.store.logIndex,
      commitRev: this.cluster.logIndex,
      disk: this.disk,
      log: { entries: this.store.logIndex, slowestWriteMs: 4 },
    });
  }

  info(): ManagerInfo {
    const { nodeId, raftId } = this;
    const apiUrl = this.view((tx) => tx.get('node', nodeId))?.manager?.apiUrl;
    return defined({ nodeId, raftId, addr: `127.0.0.1:${String(2376 + raftId)}`, apiUrl });
  }

  onStatus(callback: (status: ControlPlaneStatus) => void): () => void {
    this.#onStatus.add(callback);
    return () => this.#onStatus.delete(callback);
  }

  notifyStatus(): void {
    const { leader, term } = this.cluster;
    this.#leadership.observe({ isElected: leader === this, term });
    this.#leadership.applied(term);
    this.#onStatus.forEach((callback) => {
      callback(this.status());
    });
  }

  watch(options?: WatchOptions): Subscription {
    return this.store.watch(options);
  }

  historyCipher(): HistoryCipher {
    return historyCipherOf(this);
  }

  auditHead(): AuditHead | undefined {
    return this.store.auditHead();
  }

  historyAfter(afterIndex: number, limit?: number): HistoryEntry[] {
    return this.store.historyAfter(afterIndex, limit);
  }

  async forward(request: ForwardedRequest): Promise<ForwardedResponse> {
    if (request.path !== MANAGER_REPORT_PATH) {
      this.forwarded.push(request);
    }
    const { leader } = this.cluster;
    if (leader?.handler === undefined) {
      throw new SwarmError('unavailable', 'no leader is known');
    }
    return leader.handler(JSON.parse(JSON.stringify(request), revive) as ForwardedRequest, this.nodeId);
  }

  onForwardedRequest(handler: ForwardedRequestHandler): void {
    this.handler = handler;
  }

  dutyFailures(): ReturnType<ControlPlane['dutyFailures']> {
    return [];
  }

  recentContacts(): readonly string[] {
    return [];
  }

  proxies(): ReturnType<ControlPlane['proxies']> {
    return {
      lastRequestMs: () => undefined,
      firstReportMs: () => undefined,
      lastReportMs: () => undefined,
      onReport: () => () => undefined,
    };
  }

  usage(): UsageView {
    return this.usageView;
  }

  openStream(request: StreamRequest): Promise<StreamChannel> {
    return new Promise((resolve) => {
      resolve(
        request.kind === 'findRetainedLogs'
          ? searchRetainedLogs(this.retainedLogs, request.filter)
          : this.streams(request),
      );
    });
  }

  promoteNode(context: UpdateContext<void>, nodeId: string): Promise<UpdateResult<void>> {
    return this.#setRole(context, nodeId, 'manager');
  }

  demoteNode(context: UpdateContext<void>, nodeId: string): Promise<UpdateResult<void>> {
    return this.#setRole(context, nodeId, 'worker');
  }

  #setRole(
    context: UpdateContext<void>,
    nodeId: string,
    role: 'manager' | 'worker',
  ): Promise<UpdateResult<void>> {
    return this.update(context, (tx) => {
      const node = tx.get('node', nodeId)!;
      updateNode(tx, { node: nodeId, spec: { ...node.spec, role } });
    });
  }

  removeNode(context: UpdateContext<void>, nodeId: string): Promise<UpdateResult<void>> {
    return this.update(context, (tx) => {
      tx.remove('node', nodeId);
    });
  }

  transferLeadership(nodeId?: string): Promise<void> {
    this.cluster.elect(this.cluster.managers.find((manager) => manager.nodeId === nodeId));
    return Promise.resolve();
  }

  rotateJoinToken(context: UpdateContext<string>, role: 'worker' | 'manager'): Promise<UpdateResult<string>> {
    return this.update(context, (tx) => {
      const cluster = tx.cluster()!;
      const token = `SWMTKN-1-${newId()}`;
      tx.patch('cluster', cluster.id, { joinTokens: { ...cluster.joinTokens, [role]: token } });
      return token;
    });
  }

  catchUp(): Promise<void> {
    return Promise.resolve();
  }

  async backup(passphrase: string, history?: Uint8Array): Promise<Backup> {
    const { logIndex } = this.store;
    const header = { clusterId: this.cluster.clusterId, logIndex, createdAtMs: Date.now() };
    const more = history === undefined ? {} : { history };
    return {
      rev: logIndex,
      file: await encryptBackup(this.store.snapshot(), { ...header, ...more }, passphrase),
    };
  }

  /** By node ID. Set by tests that have volume sets. */
  readonly reportedSets = new Map<string, readonly SetReport[]>();

  setReports(): ReturnType<ControlPlane['setReports']> {
    return Promise.resolve(this.reportedSets);
  }

  transferProgress(): undefined {
    return undefined;
  }

  /** Set by tests that have volumes. */
  volumes: NodeVolumes = {
    open: () => {
      throw new SwarmError('unavailable', 'the fake cluster has no agents');
    },
  };

  serverCertificate(): ServerCertificate {
    // The tests use plain HTTP.
    return { certificatePem: '', keyPem: '', caPem: '' };
  }

  onCertificate(): () => void {
    return () => undefined;
  }
}

/** Restores Buffers, which JSON encodes as `{type: 'Buffer', data: [...]}`. */
function revive(_key: string, value: unknown): unknown {
  const buffer = value as { type?: string; data?: number[] } | null;
  return buffer?.type === 'Buffer' && Array.isArray(buffer.data) ? Buffer.from(buffer.data) : value;
}

function searchRetainedLogs(
  { tasks, missing }: Pick<RetainedLogsResult, 'tasks' | 'missing'>,
  filter: RetainedLogsFilter,
): FakeStream {
  const stream = new FakeStream();
  stream.emit({ type: 'retainedLogs', ...filterRetainedTasks(tasks, filter), missing });
  stream.end();
  return stream;
}
