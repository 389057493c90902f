// The rules of a cluster whose managers have different versions.
import { SwarmError } from '@skep/kernel';
import { MANAGER_LEVEL, MANAGER_LEVEL_MIN, PREVIOUS_RELEASE, SESSION_LEVEL, type Node } from '@skep/model';
import type { Kind, ReadTx } from '@skep/store';

import { nameOfNode } from '../../core/tasks/node-name.ts';

/** The kinds that finishing or undoing an upgrade changes. Both releases store them in the same form. */
const WRITABLE_KINDS: ReadonlySet<string> = new Set<Kind | 'history'>([
  'cluster',
  'node',
  'upgrade',
  'user',
  'apiToken',
  'session',
  'history',
]);

const levelOf = (node: Node): number => node.manager?.level ?? 0;

/** Returns the managers that have not reported this version's level. */
export const outdatedManagers = (tx: ReadTx): Node[] =>
  tx.find('node', 'manager').filter((node) => node.manager !== undefined && levelOf(node) < MANAGER_LEVEL);

/** Whether a manager can lead while the versions are mixed, with all controllers and changes. */
export const isOfPreviousRelease = (node: Node): boolean =>
  levelOf(node) >= MANAGER_LEVEL_MIN && levelOf(node) < MANAGER_LEVEL;

/** Explains why the cluster makes no changes, and names the step that ends this. */
export function describeMixedManagers(outdated: readonly Node[]): string {
  const names = (nodes: readonly Node[]): string => nodes.map(nameOfNode).sort().join(', ');
  const tooOld = outdated.filter((node) => !isOfPreviousRelease(node));
  const start = 'changes are paused until all managers have the new version';
  if (outdated.length === 0) {
    return 'changes are paused while the cluster state is migrated; try again in a moment';
  }
  return tooOld.length === 0
    ? `${start}: upgrade or demote ${names(outdated)}`
    : `${start}, which cannot run in one cluster with versions before ${PREVIOUS_RELEASE}: on ${names(tooOld)}, stop Skep, install the new version and start it`;
}

/**
 * Rejects a change that a leader must not make before the state is migrated. The leader itself also records what happens
 * to tasks.
 * @throws SwarmError `failed_precondition`.
 */
export function assertAllowedBeforeMigration(
  tx: ReadTx,
  kinds: readonly string[],
  isByLeader: boolean,
): void {
  if (!kinds.every((kind) => WRITABLE_KINDS.has(kind) || (isByLeader && kind === 'task'))) {
    const outdated = outdatedManagers(tx);
    throw new SwarmError('failed_precondition', describeMixedManagers(outdated), {
      details: { nodes: outdated.map(nameOfNode) },
    });
  }
}

/**
 * Rejects the join or promotion of an older host as a manager. A host has no manager level yet, so its agent's counts.
 * @throws SwarmError `failed_precondition`.
 */
export function assertCanBecomeManager(name: string, sessionLevel: number): void {
  if (sessionLevel < SESSION_LEVEL) {
    throw new SwarmError(
      'failed_precondition',
      `${name} cannot become a manager, because its version of Skep is older than the leader's: upgrade it, then try again`,
      { details: { nodes: [name] } },
    );
  }
}
