import type {
  Actor,
  GoodRevision,
  NetworkAttachmentConfig,
  Service,
  ServiceSpec,
  UpdateStatus,
} from '@skep/model';
import type { WriteTx } from '@skep/store';

import { afterRelease, runsOnce } from '../../core/revisions/revisions.ts';
import { skipRun } from '../../core/revisions/skipped-run.ts';
import { recordEvent } from '../../core/slots/apply-task-plan.ts';
import type { Ruling } from '../../core/slots/task-plan.ts';
import { nextSpecVersion } from '../../core/tasks/spec-version.ts';
import { withAutoscaledReplicas } from '../autoscale/autoscale-policy.ts';
import { rollbackRecord } from '../images/rolled-back.ts';
import { runAfterChange } from '../pre-start/request-run.ts';
import { restrictedRollback } from '../routes/restrictions.ts';

/** The actor of an automatic rollback. */
const SYSTEM_ACTOR: Actor = { name: 'system', from: 'leader', via: 'system' };

/** Writes a ruling of the rollout controller. It is rejected if a user has deployed another revision in the meantime. */
export function applyRuling(
  tx: WriteTx,
  service: Service,
  { updateStatus, fields, rollbackTo, event }: Ruling,
): void {
  if (rollbackTo === undefined || updateStatus === undefined) {
    const when = { specVersion: service.specVersion };
    tx.patch('service', service.id, { ...fields, ...(updateStatus && { updateStatus }) }, { when });
  } else {
    rollBack(tx, { ...service, ...fields }, rollbackTo, updateStatus);
  }
  if (event !== undefined) {
    recordEvent(tx, service, event);
  }
}

/** Restores a spec, and records it as a new revision. */
function rollBack(tx: WriteTx, service: Service, to: GoodRevision, updateStatus: UpdateStatus): void {
  const { spec: target, declaredRestrictions } = restrictedRollback(service, to.spec);
  const spec = withFreeAddresses(tx, withAutoscaledReplicas(target, service.spec), service.id);
  const specVersion = nextSpecVersion(tx, service);
  tx.record({
    type: 'serviceRevision',
    atMs: tx.nowMs,
    actor: SYSTEM_ACTOR,
    serviceId: service.id,
    revision: specVersion,
    spec,
    message: updateStatus.message,
  });
  const restored = tx.patch(
    'service',
    service.id,
    {
      ...rollbackRecord(service, spec),
      ...runAfterChange(service, { spec, specVersion }, { isRollback: true }),
      ...afterRelease(service, { spec, specVersion }),
      updateStatus,
      spec,
      declaredRestrictions,
      specVersion,
      waitingFor: undefined,
      previousSpec: undefined,
      // The failed spec is dropped, but its version still identifies its tasks.
      previousSpecVersion: service.specVersion,
    },
    { when: { specVersion: service.specVersion } },
  );
  if (runsOnce(tx, service)) {
    skipRun(tx, restored, service);
  }
}

/** Drops static VIPs that another object has claimed since. A rollback cannot wait, so it uses dynamic ones instead. */
function withFreeAddresses(tx: WriteTx, spec: ServiceSpec, serviceId: string): ServiceSpec {
  const isTaken = ({ target, ipv4Address }: NetworkAttachmentConfig): boolean => {
    const owner = ipv4Address === undefined ? undefined : tx.ownerOfAddress(target, ipv4Address);
    return owner !== undefined && owner.id !== serviceId;
  };
  const { networks = [] } = spec.task;
  if (!networks.some(isTaken)) {
    return spec;
  }
  const free = networks.map((network) => {
    const { ipv4Address: _taken, ...rest } = network;
    return isTaken(network) ? rest : network;
  });
  return { ...spec, task: { ...spec.task, networks: free } };
}
