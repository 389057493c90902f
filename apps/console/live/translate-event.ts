import { principalName, describeEvent, type Reader } from '@skep/reasons';

import type { EventRow } from './rows.ts';

/** The fields that an event and a chart annotation share. */
type EventLike = Pick<EventRow, 'action' | 'severity' | 'message' | 'target' | 'attributes'>;

/** Translates an event into the user's language. Without enough attributes, it falls back to the normalized message. */
export function translateEvent<E extends EventLike>(
  stored: E,
  nameOfNode: (id: string) => string | undefined,
  reader: Reader,
): E {
  const event = normalizeEvent(stored, nameOfNode);
  const node = stored.attributes?.['node'];
  const attributes = {
    ...stored.attributes,
    ...(node === undefined ? {} : { node: nameOfNode(node) ?? node }),
  };
  return { ...event, message: describeEvent({ ...event, attributes }, reader) ?? event.message };
}

/**
 * Makes an event's message self-contained. Managers refer to nodes by ID and omit the service from rollout messages, so
 * this inserts the target's name. It also shortens user principals.
 */
export function normalizeEvent<E extends EventLike>(
  stored: E,
  nameOfNode: (id: string) => string | undefined,
): E {
  const event = { ...stored, message: stored.message.replace(/(?<= by )\S+$/, principalName) };
  const { kind, id = '' } = event.target;
  const name = event.target.name ?? (kind === 'node' ? nameOfNode(id) : undefined);
  if (name === undefined) {
    return event;
  }
  const message = id === '' ? event.message : event.message.replaceAll(id, name);
  return {
    ...event,
    target: { ...event.target, name },
    message: message.includes(name) ? message : `${name}: ${message}`,
  };
}
