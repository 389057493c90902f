import { nodeName, type NodeFacts } from './facts.ts';

const NAMES_MAX = 8;

/** Joins names and truncates a long list. */
export function formatNames(names: readonly string[]): string {
  const rest = names.length - NAMES_MAX;
  return [...names.slice(0, NAMES_MAX), ...(rest > 0 ? [`+${String(rest)}`] : [])].join(', ');
}

export function formatNodeNames(nodes: readonly NodeFacts[]): string {
  return formatNames(nodes.map(nodeName).sort());
}
