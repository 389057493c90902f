import { describeEvent, type Reader } from '@skep/reasons';

import { personName } from './person-name.ts';
import type { EventRow } from './rows.ts';

/** What can be told: an event, or a mark above a chart. */
type Told = Pick<EventRow, 'action' | 'severity' | 'message' | 'target' | 'attributes'>;

/** The event in the reader's language, as far as the record tells enough; else its own text, made to stand alone. */
export function tellOrSay<E extends Told>(
  written: E,
  nameOfNode: (id: string) => string | undefined,
  reader: Reader,
): E {
  const event = sayEvent(written, nameOfNode);
  const node = written.attributes?.['node'];
  const attributes = {
    ...written.attributes,
    ...(node === undefined ? {} : { node: nameOfNode(node) ?? node }),
  };
  return { ...event, message: describeEvent({ ...event, attributes }, reader) ?? event.message };
}

/**
 * An event whose message stands alone. Managers write of a node by its id, and of a rollout without its service: those
 * are in the event's target. People are called by their names, as everywhere in the console.
 */
export function sayEvent<E extends Told>(written: E, nameOfNode: (id: string) => string | undefined): E {
  const event = { ...written, message: written.message.replace(/(?<= by )\S+$/, personName) };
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
