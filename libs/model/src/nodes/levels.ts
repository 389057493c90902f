import { SESSION_LEVEL_LABEL, type Node } from './node.ts';

/**
 * The level of the protocol between an agent and the leader. The agent reports it in an engine label, and the leader in
 * `welcome`. Each side also accepts the level of the previous release.
 */
export const SESSION_LEVEL = 11;
export const SESSION_LEVEL_MIN = 10;

/**
 * The level of the replicated state that this manager reads and writes. It runs in one cluster with managers of the previous release
 * until the last of them is upgraded.
 */
export const MANAGER_LEVEL = 10;
export const MANAGER_LEVEL_MIN = 8;

/** The release that has the minimum levels, for messages. */
export const PREVIOUS_RELEASE = '0.4.0';

export function sessionLevelOf(description: Node['description']): number {
  return Number.parseInt(description?.engine.labels?.[SESSION_LEVEL_LABEL] ?? '0', 10) || 0;
}
