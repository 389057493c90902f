import type { StreamServerFrame } from '@skep/contract';

import {
  EVENT_TOPICS,
  swarmEvent,
  type EventTopic,
  type SwarmEvent,
  type SwarmRow,
} from '../convert/swarm-event.ts';

type Row = Readonly<Record<string, unknown>>;

function isEventTopic(topic: string): topic is EventTopic {
  return (EVENT_TOPICS as readonly string[]).includes(topic);
}

/** The stream sends null for a column that an object lacks. */
function withoutNulls(row: Row): SwarmRow {
  return Object.fromEntries(Object.entries(row).filter(([, value]) => value !== null)) as unknown as SwarmRow;
}

/**
 * Tracks cluster objects from the manager's watch stream and converts each frame to Docker events. A snapshot after a
 * gap yields the missed changes. The first snapshot of a cluster epoch yields no events.
 */
export class SwarmEventTracker {
  readonly #rows = new Map<EventTopic, Map<string, SwarmRow>>();
  /** Snapshots in progress: the IDs received so far, and whether this is the topic's first snapshot. */
  readonly #openSnapshots = new Map<EventTopic, { readonly ids: Set<string>; readonly isFirst: boolean }>();
  #epoch = '';

  receive(frame: StreamServerFrame): SwarmEvent[] {
    switch (frame.t) {
      case 'welcome':
        this.#openSnapshots.clear();
        if (frame.epoch !== this.#epoch) {
          this.#epoch = frame.epoch;
          this.#rows.clear();
        }
        return [];
      case 'snap':
        return isEventTopic(frame.topic) ? this.#applySnapshot(frame.topic, frame) : [];
      case 'delta':
        return frame.ops.flatMap(([topic, op, id, columns]) =>
          isEventTopic(topic) ? this.#applyChange(topic, id, { op, columns }) : [],
        );
      case 'mark':
      case 'stats':
      case 'health':
      case 'gap':
      case 'bye':
      case 'pong':
      case 'error':
        return [];
    }
  }

  #applySnapshot(topic: EventTopic, frame: Extract<StreamServerFrame, { t: 'snap' }>): SwarmEvent[] {
    const rows = frame.rows.map((values) =>
      withoutNulls(Object.fromEntries(frame.cols.map((column, index) => [column, values[index] ?? null]))),
    );
    const snapshot = this.#openSnapshots.get(topic) ?? {
      ids: new Set<string>(),
      isFirst: !this.#rows.has(topic),
    };
    this.#openSnapshots.set(topic, snapshot);
    const events = rows.flatMap((row) => this.#put(topic, row.id, row));
    rows.forEach(({ id }) => snapshot.ids.add(id));
    if (frame.last) {
      this.#openSnapshots.delete(topic);
      const removed = [...(this.#rows.get(topic)?.keys() ?? [])].filter((id) => !snapshot.ids.has(id));
      events.push(...removed.flatMap((id) => this.#put(topic, id, undefined)));
      this.#rows.set(topic, this.#rows.get(topic) ?? new Map<string, SwarmRow>());
    }
    return snapshot.isFirst ? [] : events;
  }

  #applyChange(
    topic: EventTopic,
    id: string,
    { op, columns }: { readonly op: '+' | '~' | '-'; readonly columns: Row | undefined },
  ): SwarmEvent[] {
    if (op === '-') {
      return this.#put(topic, id, undefined);
    }
    const before = op === '~' ? this.#rows.get(topic)?.get(id) : undefined;
    return this.#put(topic, id, withoutNulls({ ...before, ...columns }));
  }

  #put(topic: EventTopic, id: string, row: SwarmRow | undefined): SwarmEvent[] {
    const rows = this.#rows.get(topic) ?? new Map<string, SwarmRow>();
    this.#rows.set(topic, rows);
    const event = swarmEvent(topic, rows.get(id), row);
    if (row === undefined) {
      rows.delete(id);
    } else {
      rows.set(id, row);
    }
    return event === undefined ? [] : [event];
  }
}
