/** Layered graph layout for the stack diagram: dependents on the left, their dependencies on the right. */

export interface GraphNode {
  readonly id: string;
  readonly height: number;
  /** IDs of other nodes. Unknown IDs are ignored. */
  readonly dependsOn: readonly string[];
}

interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Box extends Point {
  readonly id: string;
  readonly width: number;
  readonly height: number;
}

interface Link {
  readonly from: string;
  readonly to: string;
}

interface Edge extends Link {
  /** An SVG path from the border of the dependent to the border of its dependency. */
  readonly path: string;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  /** In reading order: a dependent comes before its dependencies. */
  readonly boxes: readonly Box[];
  readonly edges: readonly Edge[];
}

const BOX_MIN_WIDTH = 200;
const BOX_MAX_WIDTH = 264;
const COLUMN_GAP = 56;
const ROW_GAP = 16;
/** A layer takes at least this many nodes before the next ones move to another layer. */
const LAYER_CAPACITY = 5;
const SWEEPS = 4;
/** The margin that holds the edges of a single column. */
const GUTTER = 40;

/** Lays out a graph for the available width. The result is wider only if a chain of dependencies needs it. */
export function layOut(nodes: readonly GraphNode[], availableWidth: number): Layout {
  const graph = normalize(nodes);
  const fitting = Math.floor((availableWidth + COLUMN_GAP) / (BOX_MIN_WIDTH + COLUMN_GAP));
  const groups = components(graph).map((group) => toLayers(group, Math.max(fitting, 1)));
  if (fitting < 2) {
    const byId = new Map(graph.map((node) => [node.id, node]));
    const ordered = groups.flatMap(({ layers }) => layers.flat().flatMap((id) => byId.get(id) ?? []));
    return singleColumn(ordered, availableWidth);
  }
  const columns = Math.max(fitting, ...groups.map(({ layers }) => layers.length));
  const share = Math.floor((availableWidth + COLUMN_GAP) / columns) - COLUMN_GAP;
  const width = Math.min(BOX_MAX_WIDTH, Math.max(BOX_MIN_WIDTH, share));
  return pack(groups, new Map(graph.map(({ id, height }) => [id, height])), { columns, width });
}

/** Returns an SVG path that is horizontal at each point. */
function curveThrough(points: readonly Point[]): string {
  return points
    .map(({ x, y }, at) => {
      const last = points[at - 1];
      const middle = ((last?.x ?? x) + x) / 2;
      return last === undefined ? `M${[x, y].join()}` : `C${[middle, last.y, middle, y, x, y].join()}`;
    })
    .join('');
}

/** Sorts the nodes, so that the layout does not depend on their order, and drops edges that cannot be drawn. */
function normalize(nodes: readonly GraphNode[]): readonly GraphNode[] {
  const ids = new Set(nodes.map(({ id }) => id));
  return nodes
    .map((node) => ({
      ...node,
      dependsOn: [...new Set(node.dependsOn)].filter((id) => id !== node.id && ids.has(id)).sort(),
    }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

const linksOf = (nodes: readonly GraphNode[]): Link[] =>
  nodes.flatMap(({ id, dependsOn }) => dependsOn.map((to) => ({ from: id, to })));

/** Splits the graph into connected components, largest first. */
function components(nodes: readonly GraphNode[]): GraphNode[][] {
  const parents = new Map<string, string>();
  const rootOf = (id: string): string => {
    const parent = parents.get(id);
    return parent === undefined ? id : rootOf(parent);
  };
  for (const { from, to } of linksOf(nodes)) {
    if (rootOf(from) !== rootOf(to)) {
      parents.set(rootOf(from), rootOf(to));
    }
  }
  const roots = new Set(nodes.map(({ id }) => rootOf(id)));
  return [...roots]
    .map((root) => nodes.filter(({ id }) => rootOf(id) === root))
    .sort((a, b) => b.length - a.length);
}

/**
 * Ranks each node above its dependencies. A dependency that closes a cycle has no rank yet and is skipped, so its edge
 * points backwards.
 */
function rank(nodes: readonly GraphNode[], capacity: number): ReadonlyMap<string, number> {
  const dependencies = new Map(nodes.map(({ id, dependsOn }) => [id, dependsOn]));
  const ranks = new Map<string, number>();
  const visited = new Set<string>();
  const sizes: number[] = [];
  const visit = (id: string): number => {
    if (!visited.has(id)) {
      visited.add(id);
      let level = Math.max(-1, ...(dependencies.get(id) ?? []).map(visit)) + 1;
      while ((sizes[level] ?? 0) >= capacity) {
        level += 1;
      }
      sizes[level] = (sizes[level] ?? 0) + 1;
      ranks.set(id, level);
    }
    return ranks.get(id) ?? -1;
  };
  for (const { id } of nodes) {
    visit(id);
  }
  return ranks;
}

interface Route extends Link {
  /** The slots that the edge touches, one per layer, from left to right. */
  readonly slots: readonly string[];
}

type Layers = readonly (readonly string[])[];

interface Group {
  /** The slots of each layer from top to bottom. A slot is a node, or a lane for the edges that pass the layer. */
  readonly layers: Layers;
  readonly routes: readonly Route[];
}

function toLayers(nodes: readonly GraphNode[], columns: number): Group {
  const ranks = rank(nodes, Math.max(LAYER_CAPACITY, Math.ceil(nodes.length / Math.max(columns - 1, 1))));
  const top = Math.max(...ranks.values());
  const layerOf = (id: string) => top - (ranks.get(id) ?? 0);
  const layers = Array.from(
    { length: top + 1 },
    (_, at) => new Set(nodes.map(({ id }) => id).filter((id) => layerOf(id) === at)),
  );
  const routes = linksOf(nodes).map(({ from, to }): Route => {
    const [left, right] = layerOf(from) < layerOf(to) ? [from, to] : [to, from];
    const slots = [left];
    for (let at = layerOf(left) + 1; at < layerOf(right); at += 1) {
      // Edges to the same dependency share a lane. No ID contains a space.
      const lane = `${to} ${String(at)}`;
      layers[at]?.add(lane);
      slots.push(lane);
    }
    return { from, to, slots: [...slots, right] };
  });
  const steps = routes.flatMap(({ slots }) =>
    slots.slice(1).map((to, at) => ({ from: slots[at] ?? '', to })),
  );
  const unordered = layers.map((layer) => [...layer]);
  return { layers: reduceCrossings(unordered, steps), routes };
}

/** Applies the barycenter heuristic: sorts each layer by the mean position of its neighbours, in both directions. */
function reduceCrossings(initial: Layers, steps: readonly Link[]): Layers {
  const reversed = steps.map(({ from, to }) => ({ from: to, to: from }));
  let layers = initial;
  for (let count = 0; count < SWEEPS; count += 1) {
    layers = sweep(sweep(layers, steps).toReversed(), reversed).toReversed();
  }
  return layers;
}

function sweep(layers: Layers, steps: readonly Link[]): Layers {
  const sorted: (readonly string[])[] = [];
  for (const layer of layers) {
    const previous = sorted.at(-1) ?? [];
    const centers = layer.map((id, at) => {
      const positions = steps.filter(({ to }) => to === id).map(({ from }) => previous.indexOf(from));
      // A slot without neighbours keeps its relative position.
      const center =
        positions.length === 0
          ? (at + 0.5) / layer.length
          : (sum(positions) / positions.length + 0.5) / previous.length;
      return { id, center };
    });
    sorted.push(centers.sort((a, b) => a.center - b.center).map(({ id }) => id));
  }
  return sorted;
}

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

/** Places each group in the adjacent columns that have the most free space, and centers its layers vertically. */
function pack(
  groups: readonly Group[],
  heights: ReadonlyMap<string, number>,
  { columns, width }: { readonly columns: number; readonly width: number },
): Layout {
  const bottoms = Array.from({ length: columns }, () => 0);
  const slots = new Map<string, Box>();
  const heightOf = (layer: readonly string[]) => sum(layer.map((id) => (heights.get(id) ?? 0) + ROW_GAP));
  for (const { layers } of groups) {
    const tops = bottoms
      .slice(0, columns - layers.length + 1)
      .map((_, at) => Math.max(...bottoms.slice(at, at + layers.length)));
    const top = Math.min(...tops);
    const first = tops.indexOf(top);
    const groupHeight = Math.max(...layers.map(heightOf));
    for (const [at, layer] of layers.entries()) {
      let y = top + (groupHeight - heightOf(layer)) / 2;
      for (const id of layer) {
        slots.set(id, { id, x: (first + at) * (width + COLUMN_GAP), y, width, height: heights.get(id) ?? 0 });
        y += heightOf([id]);
      }
      bottoms[first + at] = top + groupHeight;
    }
  }
  const edges = groups
    .flatMap(({ routes }) => routes)
    .map(({ from, to, slots: ids }): Edge => {
      const points = ids
        .flatMap((id) => slots.get(id) ?? [])
        .flatMap(({ x, y, height }) => [x, x + width].map((side) => ({ x: side, y: y + height / 2 })))
        .slice(1, -1);
      return { from, to, path: curveThrough(ids[0] === from ? points : points.toReversed()) };
    });
  return {
    width: Math.max(0, ...[...slots.values()].map(({ x }) => x + width)),
    height: Math.max(0, Math.max(...bottoms) - ROW_GAP),
    boxes: [...slots.values()].filter(({ id }) => heights.has(id)),
    edges,
  };
}

/** Lays out the nodes for a phone. The edges run through the left margin, the longest ones outermost. */
function singleColumn(nodes: readonly GraphNode[], width: number): Layout {
  const links = linksOf(nodes);
  const x = links.length === 0 ? 0 : GUTTER;
  const tops = nodes.map((_, at) => sum(nodes.slice(0, at).map(({ height }) => height + ROW_GAP)));
  const boxes = nodes.map(({ id, height }, at) => ({ id, x, y: tops[at] ?? 0, width: width - x, height }));
  const indexOf = (id: string) => nodes.findIndex((node) => node.id === id);
  // Edges leave below the point where others arrive.
  const anchor = (id: string, offset: number) => (tops[indexOf(id)] ?? 0) + offset;
  const edges = links.map(({ from, to }): Edge => {
    const start = anchor(from, 44);
    const end = anchor(to, 20);
    const lane = 2 + (GUTTER - 20) / Math.abs(indexOf(from) - indexOf(to));
    const bend = Math.sign(end - start) * 12;
    const leaving = `M${[x, start].join()}Q${[lane, start, lane, start + bend].join()}`;
    return { from, to, path: `${leaving}L${[lane, end - bend].join()}Q${[lane, end, x, end].join()}` };
  });
  return { width, height: Math.max(0, ...boxes.map(({ y, height }) => y + height)), boxes, edges };
}
