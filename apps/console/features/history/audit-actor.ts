import { principalName } from '@skep/reasons';
import type { AuditEntry } from './revertible.ts';

/** Formats the actor of an entry. A node that acts on itself, such as when it joins, appears by name instead of by ID. */
export function actorName({
  actor,
  target,
  user,
  credential,
}: Pick<AuditEntry, 'actor' | 'target' | 'user' | 'credential'>): string {
  if (credential?.type === 'unix' && user !== undefined) {
    return `${user.name}@${actor.from}`;
  }
  const isSelf = target.id !== undefined && actor.name === `node:${target.id}`;
  return isSelf && target.name !== undefined ? `node:${target.name}` : principalName(actor.name);
}
