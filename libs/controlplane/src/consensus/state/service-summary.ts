import type { Service } from '@skep/model';
import { summarise, taskFacts, type ServiceSummary } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

/** Returns the health of a service, computed from its tasks and their nodes in the store. */
export function serviceSummary(tx: ReadTx, service: Service, nowMs: number): ServiceSummary {
  const tasks = tx.tasksByService(service.id).map(taskFacts);
  return summarise(service, tasks, (id) => tx.get('node', id), nowMs);
}
