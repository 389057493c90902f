import type { EventRow } from './rows.ts';

export interface EventGroup {
  /** Stable while more events join the group. */
  readonly key: string;
  /** The newest event. */
  readonly event: EventRow;
  /** The common message. It omits the slot number if the group spans several slots. */
  readonly message: string;
  /** Newest first, at least one. */
  readonly events: readonly EventRow[];
}

/** After a longer gap, a repeated event starts a new group. */
const GAP_MAX_MS = 15 * 60_000;

/**
 * Recurring events that the cluster generates. All others have their own line, so that a change by a user, token,
 * webhook or Git sync is never hidden, even if its action is newer than this list.
 */
const REPEATING =
  /^(?:task\.(?!move)|node\.(?:down|ready|disconnected|condition)|manager\.(?:un)?reachable|leader\.|certificate\..*failed|notification\.failed|volume\.warning|service\.(?:autoscaled|watchFailed))/;

/** Matches IDs, digests, dates, times and durations, which differ between repeats of an event. */
const VARYING =
  /\b(?:[0-9a-z]{25}|[0-9a-f]{12,64}|\d{4}-\d\d-\d\d(?:T[\d:.]+Z?)?|\d{1,2}:\d\d(?::\d\d)?(?:\.\d+)?|(?:\d+(?:\.\d+)?\s?(?:ms|s|min|m|h|d)\s?)+)\b/g;

interface OpenGroup {
  readonly key: string;
  readonly event: EventRow;
  readonly events: EventRow[];
  readonly slots: Set<string>;
}

/**
 * Groups repeated events at the position of the latest one, so that they do not crowd out other events. Identical
 * failures of a service's tasks form one group. A service update starts a new group, so that users can see whether the
 * failure persists.
 *
 * @param events Newest first. The result has the same order.
 */
export function groupEvents(events: readonly EventRow[]): EventGroup[] {
  const groups: OpenGroup[] = [];
  /** Open groups by subject, then by event signature. */
  const open = new Map<string, Map<string, OpenGroup>>();
  const groupCounts = new Map<string, number>();
  for (const event of events) {
    const { kind, id, name = '' } = event.target;
    if (kind === 'service' && !event.action.startsWith('deployment.')) {
      open.delete(taskSubject(name));
    }
    const subject = kind === 'task' ? taskSubject(name) : `${kind} ${id ?? name}`;
    const isRepeating = REPEATING.test(event.action) && event.attributes?.['by'] === undefined;
    const signature = isRepeating ? `${event.action} ${withoutSlot(event).replace(VARYING, '…')}` : event.id;
    const group = open.get(subject)?.get(signature);
    if (group !== undefined && (group.events.at(-1)?.atMs ?? 0) - event.atMs <= GAP_MAX_MS) {
      group.events.push(event);
      group.slots.add(slotOf(event));
      continue;
    }
    const identity = `${subject} ${signature}`;
    const nth = groupCounts.get(identity) ?? 0;
    groupCounts.set(identity, nth + 1);
    const next = {
      key: `${identity} ${String(nth)}`,
      event,
      events: [event],
      slots: new Set([slotOf(event)]),
    };
    groups.push(next);
    open.set(subject, (open.get(subject) ?? new Map<string, OpenGroup>()).set(signature, next));
  }
  return groups.map(({ key, event, events: all, slots }) => ({
    key,
    event,
    message: slots.size > 1 ? withoutSlot(event) : event.message,
    events: all,
  }));
}

/** A task event's target has the name of the service. */
function taskSubject(service: string): string {
  return `task ${service}`;
}

/** Returns `.3` for `web.3: …`. */
function slotOf({ target: { kind, name = '' }, message }: EventRow): string {
  const isNamed = kind === 'task' && name !== '' && message.startsWith(name);
  return isNamed ? (/^\.\d+/.exec(message.slice(name.length))?.[0] ?? '') : '';
}

function withoutSlot(event: EventRow): string {
  const { message, target } = event;
  const name = target.name ?? '';
  const slot = slotOf(event);
  return slot === '' ? message : name + message.slice(name.length + slot.length);
}
