import { randomBytes } from 'node:crypto';

import { processTimers } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import { restoredLabels } from '@skep/orchestrator/features/stack-restore/stack-copy';
import type { Store } from '@skep/store';
import type { Logger } from 'pino';

import { HostClient } from '../cluster/broker/host-client.ts';
import { LeaderStreams } from '../cluster/broker/leader-streams.ts';
import type { LeaderStreamPorts } from '../cluster/broker/stream-ports.ts';
import { CaRotationController, type CaRotationPorts } from '../cluster/ca-rotation/rotation-controller.ts';
import { caRotationEnv } from '../cluster/ca-rotation/rotation-env.ts';
import type { Dispatcher } from '../cluster/dispatcher/dispatcher.ts';
import { LeaseController, type LeasePorts } from '../cluster/leases/lease-controller.ts';
import { MigrationController, type MigrationPorts } from '../cluster/upgrades/migration-controller.ts';
import type { RaftHandle } from '../consensus/driver/raft-handle.ts';
import { ControllerLoop, type LoopLog } from '../consensus/leadership/controller.ts';
import type { LeaderDuty } from '../consensus/leadership/leadership.ts';
import { catchUp } from '../consensus/state/catch-up.ts';
import type { Replica } from '../consensus/state/replica.ts';
import type { ComponentPorts } from '../consensus/state/state-access.ts';
import { createBackup } from '../features/backups/create-backup.ts';
import { DrillRunner, type DrillPorts } from '../features/backups/drill/drill-runner.ts';
import { ScratchCollector, withoutDrills } from '../features/backups/drill/scratch-volumes.ts';
import type { MigrationCopy } from '../features/backups/migration-copy.ts';
import { DeploymentController } from '../features/deployments/deployment-controller.ts';
import { OneOffController } from '../features/one-off/one-off-controller.ts';
import { InventoryController, type InventoryPorts } from '../features/volumes/inventory-controller.ts';
import { ReplicationController } from '../features/volumes/replication-controller.ts';
import { TransferController } from '../features/volumes/transfer-controller.ts';
import type { StageRequest, StagedVolume, TransferPorts } from '../features/volumes/transfer-work.ts';
import { AuditChainStarter } from '../migrations/chain-starter.ts';
import type { ControlPlane } from './api/control-plane-api.ts';

/** Creates the leader's streams to the nodes, and the duty that runs one-off tasks. */
export function streamDuties(
  base: ComponentPorts & { readonly log: LoopLog },
  { dispatcher, replica }: { readonly dispatcher: Dispatcher; readonly replica: Replica },
): { readonly streams: LeaderStreams; readonly oneOffTasks: LeaderDuty } {
  const streamPorts: Omit<LeaderStreamPorts, 'view'> = {
    openOnNode: (nodeId, open) => dispatcher.openStream(nodeId, open),
    onApplied: (callback) => replica.store.onApplied(callback),
    retainedLogs: dispatcher.retainedLogs,
    onSession: (callback) => dispatcher.onSession(callback),
  };
  const ports = { ...base, ...streamPorts, timers: processTimers };
  const oneOffTasks = new ControllerLoop(ports, (term) => new OneOffController(ports, term));
  const streams = new LeaderStreams(ports, (request) => {
    if (oneOffTasks.current === undefined) {
      throw new SwarmError('unavailable', 'the leader changed; try again');
    }
    return oneOffTasks.current.open(request);
  });
  return { streams, oneOffTasks };
}

function hostClientOf(streams: LeaderStreams): HostClient {
  return new HostClient({ openStream: (request) => Promise.resolve(streams.open(request)) });
}

export function deploymentDuty(base: ComponentPorts, store: Store, log: LoopLog): LeaderDuty {
  const ports = { ...base, log, timers: processTimers, watch: store.watch.bind(store) };
  return new ControllerLoop(ports, (term) => new DeploymentController(ports, term));
}

/** Connects the leases of tasks to the sessions, the store and Raft. */
export function leaseDuty(
  base: ComponentPorts & { readonly log: LoopLog },
  parts: { readonly dispatcher: Dispatcher; readonly replica: Replica; readonly raft: RaftHandle },
): LeaderDuty {
  const { dispatcher, replica, raft } = parts;
  const ports: LeasePorts = {
    ...base,
    timers: processTimers,
    raftTerm: () => raft.status().term,
    confirmLeadership: () => catchUp(raft, replica),
    onRequest: (callback) => dispatcher.leaseRequests.add(callback),
    onApplied: (callback) => replica.store.onApplied(callback),
  };
  return new ControllerLoop(ports, (term) => new LeaseController(ports, term));
}

/** Connects the migration of the state to Raft and to the copy on disk. */
export function migrationDuty(
  base: ComponentPorts & { readonly log: LoopLog; readonly nodeId: string },
  { replica, raft }: { readonly replica: Replica; readonly raft: RaftHandle },
  copy: MigrationCopy,
): LeaderDuty {
  const ports: MigrationPorts = {
    ...base,
    replica,
    memberIds: () => raft.status().members.map(({ nodeId }) => nodeId),
    transferLeadership: (nodeId) => raft.transferLeadership(nodeId),
    keepCopy: async () => {
      const { id: clusterId = '', unlockKey } = replica.store.view().cluster() ?? {};
      const parts = { raft, replica, clusterId, clock: base.clock };
      await copy.write(unlockKey, async (passphrase) => (await createBackup(parts, passphrase)).file);
      return copy.path;
    },
  };
  return new ControllerLoop(
    { ...base, timers: processTimers },
    (term) => new MigrationController(ports, term),
  );
}

/** Covers a renewal, and the wait for the node's manager and proxy. */
const TRUST_REQUEST_TIMEOUT_MS = 45_000;

/** Connects the CA rotation to the sessions and the store of a real manager. */
export function caRotationDuty(
  base: ComponentPorts & { readonly log: LoopLog },
  { replica, streams }: { readonly replica: Replica; readonly streams: LeaderStreams },
): LeaderDuty {
  const client = hostClientOf(streams);
  const ports: CaRotationPorts = {
    ...base,
    ...caRotationEnv(base.newId, randomBytes),
    timers: processTimers,
    onApplied: (callback) => replica.store.onApplied(callback),
    applyTrust: (nodeId, caPem) =>
      client.request(nodeId, { ask: 'applyTrust', caPem }, TRUST_REQUEST_TIMEOUT_MS),
  };
  return new ControllerLoop(ports, (term) => new CaRotationController(ports, term));
}

/** The commit or removal of a large volume takes a while. */
const DRILL_REQUEST_TIMEOUT_MS = 300_000;

interface DrillParts extends Pick<DrillPorts, 'backups'> {
  readonly dispatcher: Dispatcher;
  readonly streams: LeaderStreams;
}

/** Connects restore drills to the sessions, the store and the backups of a real manager. */
export function drillDuties(
  base: ComponentPorts & { readonly log: LoopLog },
  { dispatcher, streams, backups }: DrillParts,
): { readonly drills: DrillRunner; readonly collector: LeaderDuty } {
  const client = hostClientOf(streams);
  const ports: DrillPorts = {
    ...base,
    timers: processTimers,
    backups,
    reports: dispatcher.volumes,
    request: (nodeId, request) => client.request(nodeId, request, DRILL_REQUEST_TIMEOUT_MS),
    runOneOff: (request) => streams.open({ ...request, kind: 'run' }),
  };
  const drills = new DrillRunner(ports);
  return {
    drills,
    collector: new ControllerLoop(ports, (term) => new ScratchCollector(ports, term, drills.activeIds)),
  };
}

const VOLUME_REQUEST_TIMEOUT_MS = 30_000;

interface VolumeParts {
  readonly replica: Replica;
  readonly dispatcher: Dispatcher;
  readonly streams: LeaderStreams;
  readonly drills: { readonly activeIds: ReadonlySet<string> };
  readonly backups: Pick<ControlPlane['backups'], 'listCopies' | 'stage'>;
}

/** Connects the volume controllers to the sessions, the store and the backups of a real manager. */
export function volumeDuties(
  base: ComponentPorts & { readonly log: Logger },
  parts: VolumeParts,
): {
  readonly inventory: ControllerLoop<InventoryController>;
  readonly transfers: ControllerLoop<TransferController>;
  readonly replication: ControllerLoop<ReplicationController>;
} {
  const { replica, dispatcher } = parts;
  const client = hostClientOf(parts.streams);
  const ports: InventoryPorts & TransferPorts = {
    ...base,
    timers: processTimers,
    reports: withoutDrills(dispatcher.volumes, parts.drills.activeIds),
    onApplied: (callback) => replica.store.onApplied(callback),
    onRestored: (callback) => replica.store.onRestored(callback),
    request: (nodeId, request) => client.request(nodeId, request, VOLUME_REQUEST_TIMEOUT_MS),
    connectedNodeIds: () => dispatcher.connectedNodeIds(),
    stage: async (request) => {
      const staged = await stage(parts.backups, request);
      return {
        ...staged,
        labels: base.view((tx) => restoredLabels(tx, request.to.transferId, staged.labels)),
      };
    },
  };
  return {
    inventory: new ControllerLoop(ports, (term) => new InventoryController(ports, term)),
    transfers: new ControllerLoop(ports, (term) => new TransferController(ports, term)),
    replication: new ControllerLoop(ports, (term) => new ReplicationController(ports, term)),
  };
}

async function stage(backups: VolumeParts['backups'], request: StageRequest): Promise<StagedVolume> {
  const { backup, sourceName, to, signal, onProgress } = request;
  const copy = (await backups.listCopies()).find(
    (each) => each.backup === backup.name && each.node === backup.node && each.name === sourceName,
  );
  if (copy === undefined) {
    throw new SwarmError(
      'not_found',
      `volume ${sourceName} on ${backup.node} is no longer in ${backup.name}`,
    );
  }
  return backups.stage(copy, to, {
    ...(backup.passphrase === undefined ? {} : { passphrase: backup.passphrase }),
    signal,
    onProgress: (bytes) => {
      onProgress(bytes, copy.sizeBytes);
    },
  });
}

export function auditChainDuty(
  ports: ComponentPorts,
  store: Pick<Store, 'auditHead'>,
  log: Logger,
): LeaderDuty {
  const starter = new AuditChainStarter({ ...ports, auditHead: () => store.auditHead() });
  return new ControllerLoop({ ...ports, timers: processTimers, log }, () => starter);
}
