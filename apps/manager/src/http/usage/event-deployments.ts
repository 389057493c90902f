import type { EventView } from '@skep/contract';
import type { Deployment } from '@skep/model';
import { deploymentsOfService } from '@skep/orchestrator/core/commands/deployments';
import type { ReadTx } from '@skep/store';

/**
 * Finds the deployment that each service event belongs to, by event ID. Scaling has the same event as an update, but is
 * no deployment, so only the first change of a service during a deployment belongs to it.
 */
export function deploymentsOfEvents(tx: ReadTx, events: readonly EventView[]): Map<string, Deployment> {
  const found = new Map<string, Deployment>();
  for (const [serviceId, own] of Map.groupBy(events, ({ target }) => target.id ?? '')) {
    const service = tx.get('service', serviceId);
    const deployments = service === undefined ? [] : deploymentsOfService(tx, service);
    const started = new Set<Deployment>();
    for (const { id, action, logIndex, atMs } of own.toSorted((a, b) => a.logIndex - b.logIndex)) {
      // A revision is the index of the log entry that stored it.
      const deployment = deployments.find(({ changes }) =>
        changes.some(
          (change) =>
            change.serviceId === serviceId &&
            change.op !== 'keep' &&
            (change.revision ?? Infinity) <= logIndex,
        ),
      );
      if (
        deployment !== undefined &&
        (action.startsWith('rollout.') ||
          (!started.has(deployment) && atMs <= (deployment.endedAtMs ?? atMs)))
      ) {
        found.set(id, deployment);
        started.add(deployment);
      }
    }
  }
  return found;
}
