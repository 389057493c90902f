import {
  compareTaskStates,
  isNodeLocal,
  isTerminalState,
  volumeClaimsOf,
  volumeIdOf,
  type Task,
  type Volume,
  type VolumeClaim,
} from '@skep/model';

import type { Draft, MigrationStep } from '../migration.ts';

type User = NonNullable<Volume['users']>[number];

/** A task's use of a local volume or data directory on its node. */
interface Use {
  readonly task: Task;
  readonly user: User;
  readonly nodeId: string;
  readonly claim: VolumeClaim;
}

/**
 * Binds each slot to the node that has its data. Before 0.3.0 there were no volume records, and a leader of such a version
 * did not update them. The tasks are the only evidence, because nodes report after the scheduler has started.
 */
export const volumeBindings: MigrationStep = {
  run(draft) {
    // The audit chain shows that a leader of 0.4.0 has kept the records complete.
    if (draft.hasAuditChain) {
      return;
    }
    const stored = Map.groupBy(draft.list('volume'), ({ name }) => name);
    // A record is better evidence than a task that has ended.
    const isEvidence = ({ task, claim }: Use): boolean =>
      isAssigned(task) || (task.startedAtMs !== undefined && !stored.has(claim.name));
    const uses = draft
      .list('task')
      .sort(byEvidence)
      .flatMap((task) => usesOf(draft, task))
      .filter(isEvidence);
    for (const [use] of Map.groupBy(uses, keyOf).values()) {
      if (use !== undefined) {
        bind(draft, use, stored.get(use.claim.name) ?? []);
      }
    }
  },
};

const isAssigned = ({ desiredState, status: { state } }: Task): boolean =>
  compareTaskStates(desiredState, 'running') <= 0 &&
  compareTaskStates(state, 'assigned') >= 0 &&
  !isTerminalState(state);

/** A task that runs or will run comes first, because the migration stops nothing. Then the newest comes first. */
const byEvidence = (a: Task, b: Task): number =>
  Number(isAssigned(b)) - Number(isAssigned(a)) || b.createdAtMs - a.createdAtMs || b.version - a.version;

/** The source stands for all names that a node template gives it. A global service has one slot on each node. */
const keyOf = ({ user, nodeId, claim }: Use): string =>
  JSON.stringify([
    user.service,
    user.slot === 0 ? nodeId : user.slot,
    claim.isPerNode ? claim.mount.source : claim.name,
  ]);

function usesOf(draft: Draft, task: Task): Use[] {
  const { nodeId, slot } = task;
  const service = draft.get('service', task.serviceId);
  if (service === undefined || nodeId === undefined) {
    return [];
  }
  const node = draft.get('node', nodeId);
  const claims = volumeClaimsOf({
    serviceId: service.id,
    serviceName: service.spec.name,
    serviceLabels: service.spec.labels,
    mounts: task.spec.container.mounts,
    slot,
    node: node && { id: nodeId, hostname: node.description?.hostname ?? '' },
  });
  const user = { service: service.spec.name, slot };
  return claims.filter((claim) => isNodeLocal(claim)).map((claim) => ({ task, user, nodeId, claim }));
}

function bind(draft: Draft, { user, nodeId, claim: { name } }: Use, stored: readonly Volume[]): void {
  const isUser = ({ service, slot }: User): boolean => service === user.service && slot === user.slot;
  const id = volumeIdOf(nodeId, name);
  const copy = draft.get('volume', id) ?? newCopy(draft, nodeId, name);
  const others = stored
    .flatMap((each) => draft.get('volume', each.id) ?? [])
    .filter((each) => user.slot > 0 && each.id !== id && each.users?.some(isUser) === true);
  const isShared = copy.observed !== undefined && !isNodeLocal(copy.observed);
  // Only the disks can correct a binding of a cluster that is recovering from a restore.
  if (isShared || copy.stale !== undefined || others.some((each) => each.expectedDataId !== undefined)) {
    return;
  }
  others.forEach((each) =>
    draft.put('volume', { ...each, users: each.users?.filter((one) => !isUser(one)) }),
  );
  if (copy.users?.some(isUser) !== true) {
    draft.put('volume', { ...copy, users: [...(copy.users ?? []), user] });
  }
}

function newCopy(draft: Draft, nodeId: string, name: string): Volume {
  const node = draft.get('node', nodeId);
  const nodeName = node?.spec.name ?? node?.description?.hostname ?? nodeId;
  const times = { createdAtMs: draft.nowMs, updatedAtMs: draft.nowMs };
  return { id: volumeIdOf(nodeId, name), version: 0, ...times, name, nodeId, nodeName };
}
