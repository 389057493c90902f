import { SwarmError, hostOf } from '@skep/kernel';
import type { Labels, Node } from '@skep/model';
import { parseConstraint } from '@skep/model/constraint';

import type { SourceNode } from '../docker/objects.ts';
import { blocker, difference, type Finding } from './findings.ts';

/** A Docker node and the Skep node that takes over its labels and data. */
export interface NodeMove {
  readonly from: SourceNode;
  /** With the labels that it will have. */
  readonly to: Node;
  readonly isSameHost: boolean;
  readonly addedLabels: Labels;
}

export interface NodePlan {
  /** By the ID of the Docker node. */
  readonly moves: ReadonlyMap<string, NodeMove>;
  readonly findings: readonly Finding[];
}

export const hostnameOf = ({ id, description }: Node): string => description?.hostname ?? id;

export const isUsable = ({ spec, status }: Node): boolean =>
  spec.availability === 'active' && status.state === 'ready';

const byRoleAndName = <T>(nodes: readonly T[], key: (node: T) => string): T[] =>
  nodes.toSorted((a, b) => key(a).localeCompare(key(b), 'en', { numeric: true }));

function isSameHost({ address, hostname }: SourceNode, node: Node): boolean {
  return address === '' ? hostname === hostnameOf(node) : address === hostOf(node.status.addr);
}

/**
 * Pairs the nodes: as `chosen` says, then by address, then by hostname, and the rest in order, managers first.
 * @throws SwarmError `not_found` for an unknown name in `chosen`.
 */
export function planNodes(sources: readonly SourceNode[], nodes: readonly Node[], chosen: Labels): NodePlan {
  const targets = byRoleAndName(nodes, (node) => `${node.spec.role} ${hostnameOf(node)}`);
  const pairs = new Map(
    Object.entries(chosen).map(([from, to]) => resolvePair({ sources, targets }, from, to)),
  );
  const ordered = byRoleAndName(sources, ({ spec, hostname }) => `${spec.Role ?? ''} ${hostname}`);
  for (const from of ordered.filter((source) => !pairs.has(source))) {
    const to =
      targets.find((node) => isSameHost(from, node)) ??
      targets.find((node) => hostnameOf(node) === from.hostname);
    if (to !== undefined) {
      pairs.set(from, to);
    }
  }
  const usable = targets.filter(isUsable);
  for (const from of ordered.filter((source) => !pairs.has(source))) {
    const uses = (node: Node): number => [...pairs.values()].filter((to) => to === node).length;
    const [to] = (usable.length > 0 ? usable : targets).toSorted((a, b) => uses(a) - uses(b));
    if (to !== undefined) {
      pairs.set(from, to);
    }
  }
  return withLabels(ordered.flatMap((from) => [...pairs].filter(([paired]) => paired === from)));
}

function resolvePair(
  { sources, targets }: { readonly sources: readonly SourceNode[]; readonly targets: readonly Node[] },
  from: string,
  to: string,
): [SourceNode, Node] {
  const source = sources.find(({ id, hostname }) => id === from || hostname === from);
  const target = targets.find((node) => [node.id, node.spec.name, hostnameOf(node)].includes(to));
  if (source === undefined || target === undefined) {
    const problem =
      source === undefined
        ? `Docker has no node ${from}; its nodes are ${sources.map(({ hostname }) => hostname).join(', ')}`
        : `Skep has no node ${to}; see "swarm node ls"`;
    throw new SwarmError('not_found', `--node ${from}=${to}: ${problem}`);
  }
  return [source, target];
}

function withLabels(pairs: readonly (readonly [SourceNode, Node])[]): NodePlan {
  const findings: Finding[] = [];
  const labels = new Map(pairs.map(([, to]) => [to.id, { ...to.spec.labels }]));
  const moves = pairs.map(([from, to]): [string, NodeMove] => {
    const merged = labels.get(to.id) ?? {};
    const added = Object.entries(from.spec.Labels ?? {}).filter(([key, value]) => {
      if (Object.hasOwn(merged, key) && merged[key] !== value) {
        findings.push(
          difference(
            `${hostnameOf(to)} keeps its label ${key}=${merged[key] ?? ''}; Docker node ${from.hostname} has ${key}=${value}`,
          ),
        );
      }
      return !Object.hasOwn(merged, key);
    });
    const addedLabels = Object.fromEntries(added);
    Object.assign(merged, addedLabels);
    const { Availability = 'active' } = from.spec;
    if (Availability !== 'active' && to.spec.availability === 'active') {
      findings.push(
        difference(
          `Docker node ${from.hostname} has the availability ${Availability}, but ${hostnameOf(to)} is active`,
        ),
      );
    }
    return [
      from.id,
      {
        from,
        to: { ...to, spec: { ...to.spec, labels: merged } },
        isSameHost: isSameHost(from, to),
        addedLabels,
      },
    ];
  });
  return { moves: new Map(moves), findings };
}

/** Makes a constraint that names a Docker node name its Skep node. */
export function moveConstraint(text: string, moves: NodePlan['moves']): string {
  const parsed = parseConstraint(text);
  if (!parsed.ok) {
    return text;
  }
  const { key, operator, value } = parsed.value;
  const nameOf = ({ id, hostname, address }: SourceNode): string | undefined =>
    ({ 'node.id': id, 'node.hostname': hostname, 'node.ip': address })[key.toLowerCase()];
  const move = [...moves.values()].find(({ from }) => nameOf(from)?.toLowerCase() === value.toLowerCase());
  if (move === undefined) {
    return text;
  }
  const hostname = hostnameOf(move.to);
  return key.toLowerCase() === 'node.hostname' && value === hostname
    ? text
    : `node.hostname ${operator} ${hostname}`;
}

export function unreachable({ hostname, error = '' }: SourceNode, purpose: string): Finding {
  return blocker(
    `cannot read ${purpose} on Docker node ${hostname}: ${error}; fix that, or pass --source-node ${hostname}=ssh://USER@HOST`,
  );
}
