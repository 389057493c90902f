import { expect, test } from 'vitest';

import { TaskState } from '@skep/model';

import { INDEXES } from '../../live/live.tsx';
import { TOPICS, TOPIC_PERMISSIONS, type Op, type Row } from '../../live/protocol.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../live/rows.ts';
import { LiveStore } from '../../live/store.ts';
import { countFieldValues } from '../../ui/lists/chips.ts';
import { parseFilter } from '../../ui/lists/filter.ts';
import {
  LEGEND,
  SCALES,
  isSameTile,
  matchesView,
  stepOf,
  tilesOf,
  type MapView,
  type Tile,
} from './tiles.ts';

const VIEW: MapView = {
  by: 'state',
  terms: [],
  names: new Map(),
  stateLabel: ({ label }) => label,
  nowMs: 100_000,
  orderOf: new Map([['s-web', 3]]),
  serviceOf: undefined,
  usageOf: undefined,
};

function row(id: string, part: { readonly state?: string; readonly [key: string]: unknown } = {}): TaskRow {
  const { state = 'running', ...rest } = part;
  return {
    id,
    serviceId: 's-web',
    serviceName: 'shop_web',
    slot: 1,
    specVersion: 2,
    desiredState: 'running',
    createdAtMs: 1,
    image: 'nginx:1',
    labels: { 'com.docker.stack.namespace': 'shop' },
    status: { state, atMs: 1, message: '' },
    ...rest,
  } as unknown as TaskRow;
}

const tileOf = (task: TaskRow, view: Partial<MapView> = {}): Tile | undefined =>
  tilesOf([task], undefined, { ...VIEW, ...view })[0];

test('sorts tiles by service and slot, regardless of state', () => {
  const tasks = [
    row('b2', { serviceName: 'b', slot: 10 }),
    row('a', { serviceName: 'a', slot: 1 }),
    row('b1', { serviceName: 'b', slot: 2, state: 'starting' }),
  ];
  expect(tilesOf(tasks, undefined, VIEW).map(({ id }) => id)).toEqual(['a', 'b1', 'b2']);
});

test('the glyph shows the state, and the color of a healthy task follows the color mode', () => {
  const running = row('a');
  expect(tileOf(running)).toMatchObject({
    family: 'ok',
    glyph: 'running',
    series: undefined,
    step: undefined,
  });
  expect(tileOf(running, { by: 'service' })).toMatchObject({ glyph: 'running', series: 3 });
  expect(tileOf(row('a', { state: 'failed' }), { by: 'service' })).toMatchObject({
    family: 'bad',
    series: undefined,
  });
  const usageOf = () => ({ atMs: 1, intervalMs: 10_000, cpusUsed: 0.3, memoryUsedBytes: 2 ** 33 });
  expect(tileOf(running, { by: 'cpu', usageOf })?.step).toBe(2);
  expect(tileOf(running, { by: 'memory', usageOf })?.step).toBe(4);
  expect(tileOf(running, { by: 'cpu', usageOf: () => undefined })?.step).toBeUndefined();
  const service = { specVersion: 3, previousSpecVersion: 2, updateStatus: { state: 'updating' } };
  const serviceOf = new Map([['s-web', service as unknown as ServiceRow]]);
  expect(tileOf(running, { by: 'version', serviceOf })?.step).toBe(1);
  expect(tileOf(row('a', { specVersion: 3 }), { by: 'version', serviceOf })?.step).toBe(4);
});

test('marks a crash-looping slot as failing while its next task runs', () => {
  const loop = { count: 4, sinceMs: 40_000, lastMs: 99_000, exitCode: 1 };
  expect(tileOf(row('a', { loop }))).toMatchObject({ family: 'bad', glyph: 'attention' });
  expect(tileOf(row('a', { loop }), { nowMs: 10_000_000 })).toMatchObject({ family: 'ok' });
});

test('the filter sees the new state and node name of an unchanged task', () => {
  const task = row('a', { loop: { count: 4, sinceMs: 40_000, lastMs: 99_000, exitCode: 1 } });
  const isShown = (filter: string, name: string) => {
    const node = { spec: { name }, status: { state: 'ready' } } as unknown as NodeRow;
    return matchesView(task, node, { ...VIEW, terms: parseFilter(filter) });
  };
  expect([isShown('node:old', 'old'), isShown('node:old', 'new')]).toEqual([true, false]);
  const terms = parseFilter('state:attention');
  expect(tileOf(task, { terms })?.isDim).toBe(false);
  expect(tileOf(task, { terms, nowMs: 10_000_000 })?.isDim).toBe(true);
});

test('the legend covers every glyph that a tile can have', () => {
  const listed = LEGEND.map(([glyph, family]) => `${glyph} ${family}`);
  const lost = { spec: { name: 'n' }, status: { state: 'down' } } as unknown as NodeRow;
  const tasks = TaskState.options.flatMap((state) => [
    row(state, { state }),
    row(state, { state, desiredState: 'shutdown' }),
    row(state, { state, loop: { count: 4, sinceMs: 40_000, lastMs: 99_000, exitCode: 1 } }),
    row(state, { state, nodeId: 'n' }),
  ]);
  const tiles = [...tilesOf(tasks, undefined, VIEW), ...tilesOf(tasks, lost, VIEW)];
  const glyphs = new Set(tiles.map(({ glyph, family }) => `${glyph} ${family}`));
  expect([...glyphs].toSorted()).toEqual(listed.toSorted());
});

test('a scale starts at step 0 and clamps at its last step', () => {
  expect([0, 0.05, 0.9, 1, 100].map((value) => stepOf(SCALES.cpu, value))).toEqual([0, 1, 2, 3, 4]);
});

test.each([
  ['shop_web', false],
  ['state:running -node:worker', false],
  ['stack:shop service:web image:nginx', false],
  ['state:failed', true],
])('filter %s sets dimmed to %j', (text, isDim) => {
  expect(tileOf(row('a'), { terms: parseFilter(text) })?.isDim).toBe(isDim);
});

test('an exact node name in the filter does not match nodes that share its prefix', () => {
  const names = countFieldValues([{ node: 'worker-1' }, { node: 'worker-10' }], ['node']);
  const isDim = (node: string, text: string): boolean | undefined =>
    tilesOf([row('a')], { spec: { name: node }, status: { state: 'ready' } } as unknown as NodeRow, {
      ...VIEW,
      names,
      terms: parseFilter(text),
    })[0]?.isDim;
  expect(isDim('worker-1', 'node:worker-1')).toBe(false);
  expect(isDim('worker-10', 'node:worker-1')).toBe(true);
  expect(isDim('worker-10', 'node:worker')).toBe(false);
});

/**
 * Simulates 1,000 tasks on 50 nodes with 500 changes per second, in 16 ms frames.
 * Like the cards, the test subscribes to the tasks of each node.
 */
test('re-renders only the cards and tiles whose tasks changed', () => {
  const STATES = ['starting', 'failed', 'running'];
  const commits: (() => void)[] = [];
  const store = new LiveStore({ indexes: INDEXES, schedule: (commit) => commits.push(commit) });
  const nodes = Array.from({ length: 50 }, (_, index) => `n${String(index)}`);
  const tasks = Array.from({ length: 1000 }, (_, index) =>
    row(`t${String(index)}`, { slot: index + 1, nodeId: nodes[index % nodes.length] }),
  );
  store.welcome({
    t: 'welcome',
    epoch: 'e',
    rev: 1,
    now: 0,
    build: '',
    node: { id: 'n', name: 'n', role: 'manager' },
    user: { principal: '', name: '', role: '' },
    perms: Object.values(TOPIC_PERMISSIONS),
    resumed: false,
    managers: [],
    quorum: true,
    deps: { db: 'ok', metrics: 'off' },
  });
  for (const topic of TOPICS) {
    const rows = (topic === 'tasks' ? tasks : []) as unknown as readonly Row[];
    const cols = Object.keys(rows[0] ?? { id: '' });
    store.ingest({
      t: 'snap',
      topic,
      rev: 1,
      part: 0,
      last: true,
      cols,
      rows: rows.map((each) => cols.map((column) => each[column])),
    });
  }
  store.commit();
  const drawn: string[] = [];
  const tilesNow = (node: string) =>
    tilesOf(store.indexed('tasksByNode', node) as unknown as TaskRow[], undefined, VIEW);
  const shown = new Map(nodes.map((node) => [node, tilesNow(node)]));
  nodes.forEach((node) => store.subscribe(`index:tasksByNode/${node}`, () => drawn.push(node)));
  expect([...shown.values()].flat()).toHaveLength(1000);

  let redrawn = 0;
  for (let frame = 0; frame < 60; frame += 1) {
    const changed = new Map<string, string>();
    const ops = Array.from({ length: 8 }, (_, index): Op => {
      const step = frame * 8 + index;
      const task = tasks[(step * 37) % 200] ?? row('none');
      const state = STATES[Math.floor(step / 200) % STATES.length];
      changed.set(task.id, task.nodeId ?? '');
      return ['tasks', '~', task.id, { status: { state, atMs: frame, message: '' } }];
    });
    store.ingest({ t: 'delta', prev: frame + 1, rev: frame + 2, ts: 0, ops });
    drawn.length = 0;
    store.commit();
    expect(drawn.toSorted()).toEqual([...new Set(changed.values())].toSorted());
    const touched = drawn.flatMap((node) => {
      const before = shown.get(node) ?? [];
      const after = tilesNow(node);
      shown.set(node, after);
      return after.filter((tile, at) => !isSameTile(tile, before[at] ?? tile)).map(({ id }) => id);
    });
    expect(touched.every((id) => changed.has(id))).toBe(true);
    redrawn += touched.length;
  }
  expect(redrawn).toBeGreaterThan(100);
});
