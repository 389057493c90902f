import { matchesLabels, type Filters } from '@skep/docker-api';
import { familiarName, parseReference } from '@skep/oci';

import type { EngineEvent } from '../../engine/api/engine-api.ts';

/** Encodes one line of `GET /events`. `timeNano` exceeds the safe integer range, so it is appended as text. */
export function eventToJsonLine(event: EngineEvent): string {
  const hasLegacyFields = event.kind === 'container' || event.kind === 'image';
  const message = {
    ...(hasLegacyFields ? { status: event.action, id: event.actorId } : {}),
    ...(event.kind === 'container' ? { from: event.attributes['image'] ?? '' } : {}),
    Type: event.kind,
    Action: event.action,
    Actor: { ID: event.actorId, Attributes: event.attributes },
    scope: event.scope ?? 'local',
    time: Math.floor(event.timeMs / 1000),
  };
  return `${JSON.stringify(message).slice(0, -1)},"timeNano":${String(event.timeNano)}}\n`;
}

/** Filters that select objects of one event type by name or ID. */
const OBJECT_FILTERS = [
  'container',
  'volume',
  'network',
  'daemon',
  'plugin',
  'service',
  'node',
  'secret',
  'config',
];

/** Returns the familiar name of an image, without tag and digest. */
function repositoryOf(image: string): string {
  const reference = parseReference(image);
  return reference.ok ? familiarName(reference.value) : image;
}

/** Applies event filters. Any value of a key may match, but all labels must. Names and IDs match by prefix. */
export function matchesEvent(event: EngineEvent, filters: Filters): boolean {
  const isOneOf = (key: string, actual: readonly (string | undefined)[]): boolean => {
    const values = filters.get(key) ?? [];
    return values.length === 0 || values.some((value) => actual.includes(value));
  };
  const matchesObject = (kind: string): boolean => {
    const values = filters.get(kind) ?? [];
    if (values.length === 0) {
      return true;
    }
    const names = [event.actorId, event.attributes['name'] ?? ''];
    return event.kind === kind && values.some((value) => names.some((name) => name.startsWith(value)));
  };
  const image = event.attributes[event.kind === 'image' ? 'name' : 'image'];
  return (
    isOneOf('type', [event.kind]) &&
    isOneOf('event', [event.action, event.action.split(':')[0]]) &&
    isOneOf('scope', [event.scope ?? 'local']) &&
    OBJECT_FILTERS.every(matchesObject) &&
    isOneOf('image', [
      event.kind === 'image' ? event.actorId : undefined,
      ...(image === undefined ? [] : [image, repositoryOf(image)]),
    ]) &&
    matchesLabels(filters, { ...event.labels, ...event.attributes })
  );
}
