import { defined } from '@skep/kernel';
import { START_AFTER_LABEL, type Service, type Task } from '@skep/model';
import type { Kind, WriteTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import { DEADLINE_LABEL } from './release-specs.ts';

function withoutLabel(service: Service, label: string): Service {
  const { [label]: _hidden, ...labels } = service.spec.labels ?? {};
  return { ...service, spec: { ...service.spec, labels } };
}

const withPolicy = (service: Service, update: Service['spec']['update']): Service => ({
  ...service,
  spec: { ...service.spec, update: { ...service.spec.update, ...update } },
});

/** How the control loops misread a service. */
const SERVICES: Partial<Record<Plant, (service: Service) => Service>> = {
  ignoreStartFirst: (service) => withPolicy(service, { order: 'stop-first' }),
  neverComplete: (service) =>
    service.spec.labels?.[DEADLINE_LABEL] === undefined ? withPolicy(service, { monitorNs: 1e12 }) : service,
  ignoreDeadline: (service) => withoutLabel(service, DEADLINE_LABEL),
  skipMigration: (service) => withoutLabel(service, START_AFTER_LABEL),
  rollbackWaitsForJob: (service) =>
    service.updateStatus?.state === 'rollback_started'
      ? defined({
          ...service,
          lastGood: undefined,
          updateStatus: { ...service.updateStatus, state: 'updating' },
        })
      : service,
};

/** How the control loops miswrite a new task. */
const NEW_TASKS: Partial<Record<Plant, (task: Task, service: Service) => Task>> = {
  retryWithoutDelay: (task) => defined({ ...task, startAfterMs: undefined }),
  restartWithFailedRelease: (task, { spec }) => ({ ...task, spec: spec.task }),
  rerunOldMigration: (task, { jobIteration, previousSpec }) =>
    jobIteration !== undefined && previousSpec !== undefined && task.restarts !== undefined
      ? { ...task, spec: previousSpec.task }
      : task,
};

/** Returns the transaction of the control loops, altered by a planted bug. */
export function plantedLoopTx(plant: Plant | undefined, tx: WriteTx): WriteTx {
  if (plant === undefined) {
    return tx;
  }
  const get = (kind: Kind, id: string): unknown => {
    const service = kind === 'service' ? tx.get(kind, id) : undefined;
    return (service && SERVICES[plant]?.(service)) ?? tx.get(kind, id);
  };
  const create = (kind: Kind, task: Task): unknown => {
    const service = kind === 'task' ? tx.get('service', task.serviceId) : undefined;
    if (plant === 'stopBeforePrepared' && service !== undefined && task.desiredState === 'ready') {
      tx.tasksBySlot(service.id, task.slot)
        .filter((old) => old.desiredState === 'running' && old.specVersion < task.specVersion && old.slot > 0)
        .forEach(({ id }) => tx.patch('task', id, { desiredState: 'shutdown' }));
    }
    return tx.create(kind, (service && NEW_TASKS[plant]?.(task, service)) ?? task);
  };
  const patch: WriteTx['patch'] = (kind, id, fields, options) => {
    const isRollback = plant === 'rollBackToUnserved' && kind === 'service' && 'spec' in fields;
    return tx.patch(
      kind,
      id,
      isRollback ? { ...fields, spec: tx.get('service', id)?.previousSpec } : fields,
      options,
    );
  };
  return withOverrides(tx, { get, create, patch } as Partial<WriteTx>);
}
