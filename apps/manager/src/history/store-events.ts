import type { EventView, RequestOf, ResponseOf } from '@skep/contract';
import { DEFAULT_PROJECT, type HistoryEntry } from '@skep/model';

import { toEventView } from '../views/views.ts';
import { nextOf, parseCursor, type HistoryPosition } from './history-cursor.ts';

export interface ProjectFilter {
  /** The projects whose records may be returned; absent for all. `default` also selects the records without a project. */
  readonly projects?: readonly string[] | undefined;
}

export type EventQuery = Omit<RequestOf<'listEvents'>['query'], 'mine'> &
  ProjectFilter & {
    /** The start of the target's name. */
    readonly namePrefix?: string | undefined;
  };

/**
 * Lists the events that the store still retains, as a fallback while the database is down. `changedBy` restricts them
 * to services that this actor has changed.
 */
export function eventsOfStore(
  history: readonly HistoryEntry[],
  query: EventQuery,
  { changedBy, limit }: { readonly changedBy: string | undefined; readonly limit: number },
): ResponseOf<'listEvents'> {
  const position = query.cursor === undefined ? undefined : parseCursor(query.cursor);
  const changedServices = new Set(
    history.flatMap(({ record }) =>
      record.type === 'serviceRevision' && record.actor.name === changedBy ? record.serviceId : [],
    ),
  );
  const found = history
    .map(toEventView)
    .filter((event) => event !== undefined)
    .filter(({ project = DEFAULT_PROJECT }) => query.projects?.includes(project) ?? true)
    .filter(({ target: { name = '' } }) => name.startsWith(query.namePrefix ?? ''))
    .filter((event) => matchesEvent(event, query) && isBefore(event, position))
    .filter(({ target }) => changedBy === undefined || changedServices.has(target.id ?? ''))
    .reverse();
  const items = found.slice(0, limit);
  return { items, ...nextOf(items.at(-1)?.id, found.length > limit), source: 'store' };
}

function matchesEvent(event: EventView, query: EventQuery): boolean {
  const { action, kind, target, name, severity, node, sinceMs, untilMs } = query;
  return (
    (action === undefined || action.some((prefix) => event.action.startsWith(prefix))) &&
    (kind === undefined || kind.includes(event.target.kind)) &&
    (target === undefined || isAbout(event, target)) &&
    (name === undefined || hasName(event, name)) &&
    (severity === undefined || severity.includes(event.severity)) &&
    (node === undefined || isOnNode(event, node)) &&
    (sinceMs === undefined || event.atMs >= sinceMs) &&
    (untilMs === undefined || event.atMs < untilMs)
  );
}

function hasName({ target: { name } }: EventView, names: readonly string[]): boolean {
  return name !== undefined && names.includes(name);
}

function isAbout({ target: { name, id } }: EventView, ref: string): boolean {
  return name === ref || id?.startsWith(ref) === true;
}

/** Matches the events of a node and of its tasks. */
function isOnNode({ target, attributes }: EventView, nodeId: string): boolean {
  return target.id === nodeId || attributes?.['node'] === nodeId;
}

function isBefore(event: EventView, position: HistoryPosition | undefined): boolean {
  if (position === undefined) {
    return true;
  }
  const logIndex = BigInt(event.logIndex);
  return logIndex < position.logIndex || (logIndex === position.logIndex && event.seq < position.seq);
}
