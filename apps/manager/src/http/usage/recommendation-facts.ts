import { allocatableOn } from '@skep/model/system-reserved';
import type { ReadTx } from '@skep/store';

import type { RecommendationFacts } from './recommendation.ts';

const NANO = 1e9;

/** Returns the inputs of a recommendation other than the usage. Jobs get no recommendation. */
export function recommendationFacts(
  tx: ReadTx,
  serviceId: string,
  sinceMs: number,
): RecommendationFacts | undefined {
  const service = tx.get('service', serviceId);
  if (service === undefined || !['replicated', 'global'].includes(service.spec.mode.type)) {
    return undefined;
  }
  const { reservations, limits } = service.spec.task.resources ?? {};
  const failed = tx
    .tasksByService(serviceId)
    .filter(({ status, endedAtMs = status.atMs }) => status.state === 'failed' && endedAtMs >= sinceMs);
  const killed = failed.filter(({ status }) => status.reason?.code === 'run.oom');
  const nodes = tx.list('node').map((node) => allocatableOn(node, tx.cluster()?.systemReserved));
  return {
    reserved: { cpus: (reservations?.nanoCpus ?? 0) / NANO, memoryBytes: reservations?.memoryBytes },
    limit: { cpus: (limits?.nanoCpus ?? 0) / NANO, memoryBytes: limits?.memoryBytes },
    failures: failed.length,
    killedAtBytes: Math.max(0, ...killed.map(({ spec }) => spec.resources?.limits?.memoryBytes ?? 0)),
    largestNode: {
      cpus: Math.max(0, ...nodes.map((capacity) => capacity.nanoCpus / NANO)),
      memoryBytes: Math.max(0, ...nodes.map((capacity) => capacity.memoryBytes)),
    },
  };
}
