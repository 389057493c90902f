import { explainReason, type Reader } from './explain.ts';
import { nodeName, type NodeFacts } from './facts.ts';
import { nodeProblem } from './problems.ts';
import { fill, type Params } from './texts.ts';

/** A node and the requirements of a task that it does not meet. */
export interface NodeFit {
  readonly node: NodeFacts;
  readonly lacks: readonly { readonly code: string; readonly params?: Params | undefined }[];
  readonly freeNanoCpus: number;
  readonly freeMemoryBytes: number;
}

interface TaskRequirements {
  readonly service: string;
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  /** The task has data on a node, and its constraints may be all that keeps it there. */
  readonly hasLocalData?: boolean;
}

/** Returns one message for each requirement that a node does not meet. */
export function lacksOf({ node, lacks }: NodeFit, reader: Reader): string[] {
  const texts: Readonly<Record<string, string>> = reader.texts.lacks;
  const terms: Readonly<Record<string, string>> = reader.texts.terms;
  return lacks.map(({ code, params = {} }) => {
    const bare = { ...node, status: { ...node.status, conditions: [] } };
    const key = code === 'sched.drained' ? (nodeProblem(bare, [bare])?.code ?? code) : code;
    const res = params['res'] ?? '';
    const text = texts[key];
    return (
      (text === undefined ? undefined : fill(text, { ...params, res: terms[res] ?? res })) ??
      explainReason({ code, params: { ...params, node: nodeName(node) } }, reader).headline
    );
  });
}

/** A group of nodes that fail the same requirements. */
export interface RejectedNodes {
  readonly nodes: readonly string[];
  readonly lacks: readonly string[];
}

/**
 * Groups nodes by their unmet requirements: fewest requirements first, then the largest group. Returns nothing if any
 * node fits, because the task then waits for another reason.
 */
export function groupByLacks(
  nodes: readonly { readonly name: string; readonly lacks: readonly string[] }[],
): RejectedNodes[] {
  if (nodes.some(({ lacks }) => lacks.length === 0)) {
    return [];
  }
  const groups = Map.groupBy(nodes, ({ lacks }) => lacks.join('\n'));
  return [...groups.values()]
    .map((group) => ({ nodes: group.map(({ name }) => name).toSorted(), lacks: group[0]?.lacks ?? [] }))
    .toSorted((a, b) => a.lacks.length - b.lacks.length || b.nodes.length - a.nodes.length);
}

const MIB = 2 ** 20;
/** Duplicates the model's `MEMORY_BYTES_MIN`, to keep the schemas out of the console bundle. */
const MEBIBYTES_MIN = 4;
const SHELL_SAFE_CONSTRAINT = /^(?:node|engine)\.[\w.:/=!@ -]+$/;

/**
 * Suggests the command for the smallest single change that makes the task schedulable. Prefers activating a node to
 * reducing the service's requirements. Returns undefined if a node already fits.
 */
export function smallestChange(fits: readonly NodeFit[], requirements: TaskRequirements): string | undefined {
  if (fits.some(({ lacks }) => lacks.length === 0)) {
    return undefined;
  }
  const changes = fits.flatMap((fit) => (fit.lacks.length === 1 ? (changeFor(fit, requirements) ?? []) : []));
  return changes.toSorted((a, b) => a.cost - b.cost)[0]?.command;
}

interface Change {
  readonly cost: number;
  readonly command: string;
}

function changeFor(fit: NodeFit, requirements: TaskRequirements): Change | undefined {
  const [{ code, params = {} } = { code: '' }] = fit.lacks;
  const update = (flags: string): string => `swarm service update ${flags} ${requirements.service}`;
  const { constraint = '', n, res } = params;
  switch (code) {
    case 'sched.drained':
      return fit.node.status.state === 'ready'
        ? { cost: 0, command: `swarm node activate ${nodeName(fit.node)}` }
        : undefined;
    case 'sched.maxreplicas':
      return { cost: 1, command: update(`--replicas-max-per-node ${String(Number(n) + 1)}`) };
    case 'sched.resources':
      // Only memory and CPU reservations can be lowered. A generic resource such as a GPU is a hard requirement.
      return res === 'memory' || res === 'CPU' ? reserveLess(fit, requirements, update) : undefined;
    case 'sched.constraint':
      return SHELL_SAFE_CONSTRAINT.test(constraint) && requirements.hasLocalData !== true
        ? { cost: 3, command: update(`--constraint-rm '${constraint}'`) }
        : undefined;
    default:
      return undefined;
  }
}

/** Lowers the memory and CPU reservations to what the node has free. The cost grows with the reduction. */
function reserveLess(
  fit: NodeFit,
  requirements: TaskRequirements,
  update: (flags: string) => string,
): Change | undefined {
  const mebibytes = Math.floor(fit.freeMemoryBytes / MIB);
  const cpus = Math.floor(fit.freeNanoCpus / 1e7) / 100;
  const needsMemory = fit.freeMemoryBytes < requirements.memoryBytes;
  const needsCpus = fit.freeNanoCpus < requirements.nanoCpus;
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
  const retainedFraction = Math.min(
    needsMemory ? fit.freeMemoryBytes / requirements.memoryBytes : 1,
    needsCpus ? fit.freeNanoCpus / requirements.nanoCpus : 1,
  );
  return { cost: 2 + (1 - retainedFraction), command: update(flags.join(' ')) };
}
