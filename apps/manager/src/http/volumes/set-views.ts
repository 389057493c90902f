import type { StandbyView, VolumeSetView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { setProblemReason } from '@skep/health';
import { defined } from '@skep/kernel';
import type { Standby, VolumeSet } from '@skep/model';
import { hasAutomaticFailover } from '@skep/model/task-lease';
import {
  copyNodeState,
  reportOf,
  servicesOfSet,
  transferOfSet,
  type SetReport,
  type SetReports,
  type VolumeIndex,
} from '@skep/orchestrator';
import { explainReason, type Reader } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { nodeFields, toTransferView } from './volume-views.ts';

interface SetViewContext {
  readonly index: VolumeIndex;
  readonly reports: SetReports;
  readonly reader: Reader;
  readonly progressOf: ControlPlane['transferProgress'];
}

export function toSetView(
  { index, reports, reader, progressOf }: SetViewContext,
  set: VolumeSet,
): VolumeSetView {
  const { tx } = index;
  const { id, volumes, primaryId, standbysWanted, maxLagMs, sizeBytes, lastFailover, problems = [] } = set;
  const services = servicesOfSet(index, set);
  const isAutomatic = services.length > 0 && services.every(({ spec }) => hasAutomaticFailover(spec));
  const { usedBytes, freeBytes } = reportOf(reports, set, primaryId) ?? {};
  const transfer = transferOfSet(index, set);
  return defined<VolumeSetView>({
    id,
    volumes,
    services: services.map(({ spec }) => spec.name).sort(),
    primary: primaryId === undefined ? undefined : toPrimaryView(tx, primaryId),
    standbysWanted,
    failover: isAutomatic ? 'automatic' : 'manual',
    maxLagMs,
    sizeLimitBytes: sizeBytes,
    usedBytes,
    freeBytes,
    standbys: set.standbys.map((standby) =>
      toStandbyView(tx, standby, reportOf(reports, set, standby.nodeId)),
    ),
    problems: problems.map((problem) => ({
      ...problem,
      why: explainReason(setProblemReason(tx, set, problem), reader),
    })),
    lastFailover,
    transfer: transfer && toTransferView(index, transfer, progressOf(transfer.id)),
  });
}

function toPrimaryView(tx: ReadTx, nodeId: string): VolumeSetView['primary'] {
  const isDisconnected = tx.get('node', nodeId)?.status.state === 'disconnected';
  return {
    ...nodeFields(tx, nodeId),
    state: isDisconnected ? 'disconnected' : copyNodeState(tx, { nodeId }),
  };
}

function toStandbyView(
  tx: ReadTx,
  { nodeId, state, error }: Standby,
  report: SetReport | undefined,
): StandbyView {
  const { snapshot, receivedBytes } = report ?? {};
  return defined<StandbyView>({
    ...nodeFields(tx, nodeId),
    state,
    lagMs: snapshot && Math.ceil(snapshot.ageMs),
    stateAtMs: snapshot?.atMs,
    receivedBytes,
    error,
  });
}
