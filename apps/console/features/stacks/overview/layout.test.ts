import { describe, expect, test } from 'vitest';

import { layOut, type Box, type GraphNode, type Layout } from './layout.ts';

const DESKTOP = 1100;
const PHONE = 326;

/** Parses `web:api,cache api`. The nodes have different heights. */
function graph(text: string): GraphNode[] {
  return text.split(' ').map((entry) => {
    const [id = '', targets] = entry.split(':');
    return { id, height: 64 + 24 * (id.length % 3), dependsOn: targets?.split(',') ?? [] };
  });
}

const many = (count: number, entry: (at: number) => string) =>
  Array.from({ length: count }, (_, at) => entry(at)).join(' ');

const boxOf = ({ boxes }: Layout, id: string) => boxes.find((box) => box.id === id)!;

/** Returns the end point of each segment of a path. */
const pointsOf = (path: string) =>
  path
    .split(/[A-Z]/)
    .slice(1)
    .map((segment) => segment.split(',').slice(-2).map(Number) as [number, number]);

const overlap = (a: Box, b: Box) =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

const touches = ({ x, y, width, height }: Box, [px, py]: readonly [number, number]) =>
  px >= x && px <= x + width && py >= y && py <= y + height;

const GRAPHS = {
  'one service': 'web',
  'no dependencies': 'a bb ccc dddd e f',
  'an application': 'web:api,cache api:db,cache,migrate worker:db,queue migrate:db db cache queue mail',
  'a cycle': 'a:b b:c c:a d:a',
  'a mutual dependency': 'a:b b:a',
  'long names': `${'a'.repeat(63)}:${'b'.repeat(63)} ${'b'.repeat(63)}`,
  '40 independent services': many(40, (at) => `s${String(at)}`),
  '39 services on one database': `db ${many(39, (at) => `s${String(at)}:db`)}`,
  'a chain of 40': many(40, (at) => `s${String(at)}${at === 0 ? '' : `:s${String(at - 1)}`}`),
  'a mesh of 40 with cycles': many(
    40,
    (at) => `s${String(at)}:s${String((at + 7) % 40)},s${String((at + 11) % 40)}`,
  ),
};

describe.each([DESKTOP, PHONE])('at %i px', (width) => {
  test.each(Object.entries(GRAPHS))('lays out %s', (_name, text) => {
    const nodes = graph(text);
    const layout = layOut(nodes, width);
    const { boxes, edges } = layout;
    expect(boxes.map(({ id }) => id).sort()).toEqual(nodes.map(({ id }) => id).sort());
    expect(boxes.filter((a) => boxes.some((b) => a !== b && overlap(a, b)))).toEqual([]);
    expect(
      boxes.filter((box) => box.x + box.width > layout.width || box.y + box.height > layout.height),
    ).toEqual([]);
    expect(edges).toHaveLength(nodes.flatMap(({ dependsOn }) => dependsOn).length);
    for (const { from, to, path } of edges) {
      const touched = pointsOf(path).map((point) => boxes.find((box) => touches(box, point))?.id);
      expect(touched.filter((id) => id !== undefined)).toEqual([from, to]);
    }
    expect(layOut(nodes.toReversed(), width)).toEqual(layout);
  });
});

test('puts each dependency to the right of its dependents, and below them on a phone', () => {
  const nodes = graph(GRAPHS['an application']);
  for (const [width, axis] of [
    [DESKTOP, 'x'],
    [PHONE, 'y'],
  ] as const) {
    const layout = layOut(nodes, width);
    expect(layout.width).toBeLessThanOrEqual(width);
    expect(
      layout.edges.filter(({ from, to }) => boxOf(layout, from)[axis] >= boxOf(layout, to)[axis]),
    ).toEqual([]);
  }
});

test('reorders a layer to avoid crossings', () => {
  const layout = layOut(graph('a:z b:x,z c:x,y x y z'), DESKTOP);
  const offset = (a: string, b: string) => boxOf(layout, a).y - boxOf(layout, b).y;
  const crossings = layout.edges.filter((one) =>
    layout.edges.some((other) => offset(one.from, other.from) * offset(one.to, other.to) < 0),
  );
  expect(crossings).toEqual([]);
});

test.each(['40 independent services', '39 services on one database'] as const)(
  'spreads %s over the width',
  (name) => {
    const layout = layOut(graph(GRAPHS[name]), DESKTOP);
    expect(new Set(layout.boxes.map(({ x }) => x)).size).toBe(4);
    expect(layout.width).toBeLessThanOrEqual(DESKTOP);
  },
);

test('ignores unknown and repeated dependencies, and those of a service on itself', () => {
  expect(layOut(graph('a:a,b,b,gone b'), DESKTOP).edges).toMatchObject([{ from: 'a', to: 'b' }]);
});

test('lays out an empty graph', () => {
  expect(layOut([], DESKTOP)).toEqual({ width: 0, height: 0, boxes: [], edges: [] });
});
