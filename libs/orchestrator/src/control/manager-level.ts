import { SwarmError } from '@skep/kernel';
import type { ReadTx } from '@skep/store';

/**
 * What this manager understands beyond version 0.1.0. Each manager tells the others, so that what is new is written only
 * when all can read it. 1: logins to registries.
 * 2: backups on a schedule.
 * 3: addresses that a service asks for.
 * 4: rights of deployers on the hosts.
 * 5: stacks that follow git.
 * 6: containers on cluster networks that are no tasks.
 * 7: volume bindings and transfers, and the state of dependencies and drains.
 */
export const MANAGER_LEVEL = 7;

/** From this level on managers know the addresses that a service may ask for. */
export const ADDRESSES_LEVEL = 3;

/** From this level on managers know containers that are no tasks, and their addresses. */
export const ATTACHMENTS_LEVEL = 6;

/** From this level on managers keep tasks with their volumes. */
export const VOLUMES_LEVEL = 7;

/** From this level on managers know the role `metrics` and mask sensitive values. */
export const MASKING_LEVEL = 7;

/** Whether all managers can store `Service.waitingFor` and `Task.generation`. */
export const canStoreRolloutState = (tx: ReadTx): boolean => managersBelow(tx, 7).length === 0;

/** Names of the managers below a level; none when the whole cluster has it. */
function managersBelow(tx: ReadTx, level: number): string[] {
  return tx
    .list('node')
    .filter(({ manager }) => manager !== undefined && (manager.level ?? 0) < level)
    .map((node) => node.spec.name ?? node.description?.hostname ?? node.id)
    .sort();
}

/**
 * Call before something new is written. `what` begins the sentence: "scheduled backups".
 * @throws SwarmError `failed_precondition` that names the nodes to upgrade.
 */
export function assertManagerLevel(tx: ReadTx, level: number, what: string): void {
  const old = managersBelow(tx, level);
  if (old.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `${what} require a newer version of Skep on all managers: upgrade ${old.join(', ')}, then try again`,
      { details: { nodes: old } },
    );
  }
}
