import { nodeName, type NodeFacts } from './facts.ts';
import { nodeTrouble } from './find.ts';
import { say, type Reader } from './say.ts';
import { fill, type Params } from './texts.ts';

/** A node and what it lacks for a task. */
export interface NodeFit {
  readonly node: NodeFacts;
  readonly lacks: readonly { readonly code: string; readonly params?: Params | undefined }[];
  readonly freeNanoCpus: number;
  readonly freeMemoryBytes: number;
}

interface Wish {
  readonly service: string;
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  /** The task has data on a node. Its constraints may be all that keeps it there. */
  readonly hasLocalData?: boolean;
}

/** What a node lacks, a sentence each. */
export function lacksOf({ node, lacks }: NodeFit, reader: Reader): string[] {
  const texts: Readonly<Record<string, string>> = reader.texts.lacks;
  const words: Readonly<Record<string, string>> = reader.texts.words;
  return lacks.map(({ code, params = {} }) => {
    const bare = { ...node, status: { ...node.status, conditions: [] } };
    const known = code === 'sched.drained' ? (nodeTrouble(bare, [bare])?.code ?? code) : code;
    const res = params['res'] ?? '';
    const text = texts[known];
    return (
      (text === undefined ? undefined : fill(text, { ...params, res: words[res] ?? res })) ??
      say({ code, params: { ...params, node: nodeName(node) } }, reader).headline
    );
  });
}

/** Nodes that lack the same. */
export interface Lacking {
  readonly nodes: readonly string[];
  readonly lacks: readonly string[];
}

/**
 * Nodes that lack the same as one line, those that lack least first, and of these the most. Empty where a node fits: then
 * the task waits for something else.
 */
export function groupByLacks(
  nodes: readonly { readonly name: string; readonly lacks: readonly string[] }[],
): Lacking[] {
  if (nodes.some(({ lacks }) => lacks.length === 0)) {
    return [];
  }
  const groups = Map.groupBy(nodes, ({ lacks }) => lacks.join('\n'));
  return [...groups.values()]
    .map((alike) => ({ nodes: alike.map(({ name }) => name).toSorted(), lacks: alike[0]?.lacks ?? [] }))
    .toSorted((a, b) => a.lacks.length - b.lacks.length || b.nodes.length - a.nodes.length);
}

const MIB = 2 ** 20;
/** Less than that cannot be reserved (`MEMORY_BYTES_MIN` of the model, whose schemas the console does without). */
const MEBIBYTES_MIN = 4;
const SAFE = /^(?:node|engine)\.[\w.:/=!@ -]+$/;

/**
 * The command of the smallest single change after which some node takes the task: rather one for a node that is kept
 * out by hand than one that asks less for the service. None where a node fits already: then the task only waits its turn.
 */
export function smallestChange(fits: readonly NodeFit[], wish: Wish): string | undefined {
  if (fits.some(({ lacks }) => lacks.length === 0)) {
    return undefined;
  }
  const changes = fits.flatMap((fit) => (fit.lacks.length === 1 ? (changeFor(fit, wish) ?? []) : []));
  return changes.toSorted((a, b) => a.cost - b.cost)[0]?.command;
}

interface Change {
  readonly cost: number;
  readonly command: string;
}

function changeFor(fit: NodeFit, wish: Wish): Change | undefined {
  const [{ code, params = {} } = { code: '' }] = fit.lacks;
  const update = (flags: string): string => `swarm service update ${flags} ${wish.service}`;
  const { constraint = '', n, res } = params;
  switch (code) {
    case 'sched.drained':
      return fit.node.status.state === 'ready'
        ? { cost: 0, command: `swarm node activate ${nodeName(fit.node)}` }
        : undefined;
    case 'sched.maxreplicas':
      return { cost: 1, command: update(`--replicas-max-per-node ${String(Number(n) + 1)}`) };
    case 'sched.resources':
      // What a service reserves beside memory and processors, it needs: a graphics card is not made smaller.
      return res === 'memory' || res === 'CPU' ? reserveLess(fit, wish, update) : undefined;
    case 'sched.constraint':
      return SAFE.test(constraint) && wish.hasLocalData !== true
        ? { cost: 3, command: update(`--constraint-rm '${constraint}'`) }
        : undefined;
    default:
      return undefined;
  }
}

/** Less memory and fewer processors, as far as the node is short of them. The cost is the share that is given up. */
function reserveLess(fit: NodeFit, wish: Wish, update: (flags: string) => string): Change | undefined {
  const mebibytes = Math.floor(fit.freeMemoryBytes / MIB);
  const cpus = Math.floor(fit.freeNanoCpus / 1e7) / 100;
  const needsMemory = fit.freeMemoryBytes < wish.memoryBytes;
  const needsCpus = fit.freeNanoCpus < wish.nanoCpus;
  if (
    (needsMemory && mebibytes < MEBIBYTES_MIN) ||
    (needsCpus && cpus <= 0) ||
    (!needsMemory && !needsCpus)
  ) {
    return undefined;
  }
  const flags = [
    ...(needsMemory ? [`--reserve-memory ${String(mebibytes)}m`] : []),
    ...(needsCpus ? [`--reserve-cpu ${String(cpus)}`] : []),
  ];
  const left = Math.min(
    needsMemory ? fit.freeMemoryBytes / wish.memoryBytes : 1,
    needsCpus ? fit.freeNanoCpus / wish.nanoCpus : 1,
  );
  return { cost: 2 + (1 - left), command: update(flags.join(' ')) };
}
