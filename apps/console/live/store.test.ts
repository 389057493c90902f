import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import {
  TOPICS,
  TOPIC_PERMISSIONS,
  topicsFor,
  type DeltaFrame,
  type Op,
  type Row,
  type SnapFrame,
  type Topic,
  type WelcomeFrame,
} from './protocol.ts';
import { LiveStore, REMOVED_ROWS_MAX } from './store.ts';

const ALL = Object.values(TOPIC_PERMISSIONS);

function welcome(rev: number, resumed = false, perms = ALL): WelcomeFrame {
  return {
    t: 'welcome',
    epoch: 'e',
    rev,
    now: 0,
    build: '',
    node: { id: 'n', name: 'n', role: 'manager' },
    user: { principal: '', name: '', role: '' },
    perms,
    resumed,
    managers: [],
    quorum: true,
    deps: { db: 'ok', metrics: 'off' },
  };
}

function snap(topic: Topic, rev: number, rows: readonly Row[], last = true): SnapFrame {
  const cols = ['id', ...new Set(rows.flatMap((row) => Object.keys(row)).filter((key) => key !== 'id'))];
  return {
    t: 'snap',
    topic,
    rev,
    part: 0,
    last,
    cols,
    rows: rows.map((row) => cols.map((column) => row[column] ?? null)),
  };
}

function delta(prev: number, rev: number, ops: readonly Op[]): DeltaFrame {
  return { t: 'delta', prev, rev, ts: 0, ops };
}

function newStore() {
  const commits: (() => void)[] = [];
  const store = new LiveStore({
    indexes: [{ name: 'byService', topic: 'tasks', column: 'serviceId' }],
    schedule: (commit) => commits.push(commit),
  });
  const flush = () => {
    commits.splice(0).forEach((commit) => {
      commit();
    });
  };
  return { store, flush };
}

function loaded(rows: Partial<Record<Topic, readonly Row[]>> = {}) {
  const fixture = newStore();
  fixture.store.welcome(welcome(10));
  for (const topic of TOPICS) {
    fixture.store.ingest(snap(topic, 10, rows[topic] ?? []));
  }
  fixture.flush();
  return fixture;
}

describe('snapshot', () => {
  test('becomes visible only when all topics are complete', () => {
    const { store, flush } = newStore();
    store.welcome(welcome(5));
    store.ingest(snap('nodes', 5, [{ id: 'a' }]));
    flush();
    expect(store.isLoaded).toBe(false);
    expect(store.resume).toBeUndefined();
    for (const topic of TOPICS.filter((each) => each !== 'nodes')) {
      store.ingest(snap(topic, 5, []));
    }
    flush();
    expect(store.list('nodes')).toEqual([{ id: 'a' }]);
    expect(store.resume).toEqual({ epoch: 'e', rev: 5 });
  });

  test('waits only for the topics that the user may read', () => {
    const { store, flush } = newStore();
    store.welcome(welcome(5, false, ['node.read']));
    store.ingest(snap('nodes', 5, [{ id: 'a' }]));
    flush();
    expect(store.isLoaded).toBe(true);
    expect(topicsFor(['node.read'])).toEqual(['nodes']);
  });

  test('can arrive in several parts', () => {
    const { store, flush } = loaded();
    store.welcome(welcome(11));
    store.ingest(snap('tasks', 11, [{ id: 'a' }], false));
    store.ingest(snap('tasks', 11, [{ id: 'b' }]));
    for (const topic of TOPICS.filter((each) => each !== 'tasks')) {
      store.ingest(snap(topic, 11, []));
    }
    flush();
    expect(store.list('tasks').map((row) => row['id'])).toEqual(['a', 'b']);
  });

  test('keeps the identity of rows that did not change', () => {
    const { store, flush } = loaded({ services: [{ id: 's', spec: { name: 'web' } }] });
    const before = store.get('services', 's');
    store.welcome(welcome(20));
    for (const topic of TOPICS) {
      store.ingest(snap(topic, 20, topic === 'services' ? [{ id: 's', spec: { name: 'web' } }] : []));
    }
    flush();
    expect(store.get('services', 's')).toBe(before);
    expect(store.rev).toBe(20);
  });

  test('removes absent rows, including rows from an uncommitted delta', () => {
    const { store, flush } = loaded();
    store.ingest(delta(10, 11, [['nodes', '+', 'x', { id: 'x' }]]));
    store.welcome(welcome(12));
    for (const topic of TOPICS) {
      store.ingest(snap(topic, 12, []));
    }
    flush();
    expect(store.list('nodes')).toEqual([]);
  });

  test('is discarded if interrupted', () => {
    const { store, flush } = loaded({ nodes: [{ id: 'a' }] });
    store.welcome(welcome(12));
    store.ingest(snap('nodes', 12, [{ id: 'b' }]));
    store.welcome(welcome(13));
    for (const topic of TOPICS) {
      store.ingest(snap(topic, 13, topic === 'nodes' ? [{ id: 'c' }] : []));
    }
    flush();
    expect(store.list('nodes')).toEqual([{ id: 'c' }]);
  });
});

describe('delta', () => {
  test('triggers a resync after a revision gap', () => {
    const { store } = loaded();
    expect(store.ingest(delta(11, 12, []))).toBe('resync');
    expect(store.ingest(delta(10, 12, []))).toBe('applied');
    expect(store.resume?.rev).toBe(12);
  });

  test('becomes visible atomically', () => {
    const { store, flush } = loaded();
    store.ingest(
      delta(10, 11, [
        ['nodes', '+', 'a', { id: 'a' }],
        ['tasks', '+', 't', { id: 't', serviceId: 's' }],
      ]),
    );
    expect(store.list('nodes')).toEqual([]);
    flush();
    expect(store.list('nodes')).toHaveLength(1);
    expect(store.indexed('byService', 's')).toHaveLength(1);
  });

  test('updates only the listed columns, and null removes a column', () => {
    const { store, flush } = loaded({ nodes: [{ id: 'a', name: 'one', manager: { leader: true } }] });
    store.ingest(delta(10, 11, [['nodes', '~', 'a', { manager: null }]]));
    flush();
    expect(store.get('nodes', 'a')).toEqual({ id: 'a', name: 'one' });
  });

  test('moves rows between index entries', () => {
    const { store, flush } = loaded({ tasks: [{ id: 't', serviceId: 'a' }] });
    expect(store.indexed('byService', 'a')).toHaveLength(1);
    store.ingest(delta(10, 11, [['tasks', '~', 't', { serviceId: 'b' }]]));
    flush();
    expect(store.indexed('byService', 'a')).toHaveLength(0);
    expect(store.indexed('byService', 'b')).toHaveLength(1);
  });

  test('notifies only the subscribers of changed keys', () => {
    const { store, flush } = loaded({ nodes: [{ id: 'a' }, { id: 'b' }] });
    const notified: string[] = [];
    for (const key of ['nodes', 'nodes/a', 'nodes/b', 'services', 'rev']) {
      store.subscribe(key, () => notified.push(key));
    }
    store.ingest(delta(10, 11, [['nodes', '~', 'a', { x: 1 }]]));
    flush();
    expect(notified.sort()).toEqual(['nodes', 'nodes/a', 'rev']);
  });
});

test('a mark advances the resume point', () => {
  const { store } = loaded();
  expect(store.mark(15)).toBe('applied');
  expect(store.resume?.rev).toBe(15);
  expect(store.ingest(delta(15, 16, []))).toBe('applied');
  expect(store.mark(3)).toBe('resync');
});

/** A change in the model of the manager that the property test uses. */
type Change = {
  readonly kind: '+' | '~' | '-';
  readonly id: number;
  readonly value: number;
  readonly service: number;
};

test("converges on the manager's state after any loss, interruption or resume", () => {
  const change = fc.record({
    kind: fc.constantFrom<Change['kind']>('+', '~', '-'),
    id: fc.nat(5),
    value: fc.nat(3),
    service: fc.nat(2),
  });
  const event = fc.oneof(
    { weight: 6, arbitrary: fc.record({ type: fc.constant('change' as const), change }) },
    { weight: 2, arbitrary: fc.record({ type: fc.constant('commit' as const) }) },
    { weight: 1, arbitrary: fc.record({ type: fc.constant('lose' as const) }) },
    {
      weight: 1,
      arbitrary: fc.record({ type: fc.constantFrom('resume' as const, 'restart' as const, 'cut' as const) }),
    },
  );
  fc.assert(
    fc.property(fc.array(event, { maxLength: 60 }), (events) => {
      const { store, flush } = loaded();
      const rows = new Map<string, Row>();
      const log: DeltaFrame[] = [];
      let rev = 10;
      let isLost = false;
      const snapshot = (upTo = TOPICS.length) => {
        store.welcome(welcome(rev));
        TOPICS.slice(0, upTo).forEach((topic) => {
          store.ingest(snap(topic, rev, topic === 'tasks' ? [...rows.values()] : []));
        });
      };
      const resync = () => {
        const from = store.resume?.rev;
        if (from === undefined) {
          snapshot();
          return;
        }
        store.welcome(welcome(rev, true));
        log.filter((entry) => entry.prev >= from).forEach((entry) => store.ingest(entry));
      };
      for (const each of events) {
        if (each.type === 'change') {
          const { kind, value, service } = each.change;
          const id = `t${String(each.change.id)}`;
          const columns = { value, serviceId: `s${String(service)}` };
          const old = rows.get(id);
          if (kind === '-' ? old === undefined : (kind === '~') !== (old !== undefined)) {
            continue;
          }
          if (kind === '-') {
            rows.delete(id);
          } else {
            rows.set(id, { id, ...columns });
          }
          const op: Op =
            kind === '-'
              ? ['tasks', '-', id]
              : ['tasks', kind, id, kind === '+' ? { id, ...columns } : columns];
          const entry = delta(rev, rev + 1, [op]);
          log.push(entry);
          rev += 1;
          if (!isLost && store.ingest(entry) === 'resync') {
            resync();
          }
        } else if (each.type === 'commit') {
          flush();
        } else if (each.type === 'lose') {
          isLost = true;
        } else {
          isLost = false;
          if (each.type === 'resume') {
            resync();
          } else {
            snapshot(each.type === 'cut' ? 3 : TOPICS.length);
          }
        }
      }
      resync();
      flush();
      store.commit();
      expect(new Map(store.list('tasks').map((row) => [row['id'], row]))).toEqual(rows);
      for (const service of ['s0', 's1', 's2']) {
        const expected = [...rows.values()]
          .filter((row) => row['serviceId'] === service)
          .map((row) => row['id']);
        expect(
          store
            .indexed('byService', service)
            .map((row) => row['id'])
            .sort(),
        ).toEqual(expected.sort());
      }
      expect(store.rev).toBe(rev);
    }),
    { numRuns: 400 },
  );
});

test('keeps the last state of a limited number of removed rows', () => {
  const tasks = Array.from({ length: REMOVED_ROWS_MAX + 1 }, (_, at) => ({ id: `t${String(at)}`, slot: at }));
  const { store, flush } = loaded({ tasks });
  expect(store.getRemoved('tasks', 't1')).toBeUndefined();
  store.ingest(
    delta(
      10,
      11,
      tasks.map(({ id }) => ['tasks', '-', id]),
    ),
  );
  flush();
  expect(store.getRemoved('tasks', 't0')).toBeUndefined();
  expect(store.getRemoved('tasks', 't1')).toEqual({ id: 't1', slot: 1 });
  expect(store.getRemoved('nodes', 't1')).toBeUndefined();
});
