import { isAlias, isCollection, isMap, isPair, isScalar, isSeq, type Document, type YAMLMap } from 'yaml';

/** Maximum nesting depth. Real files have about ten levels. */
export const DEPTH_MAX = 64;
export const TOO_DEEP = `the file is nested more than ${String(DEPTH_MAX)} levels deep`;

/** A YAML error with its source range. */
export interface NodeProblem {
  readonly message: string;
  readonly range: readonly [number, number];
}

/**
 * Checks for duplicate keys and excessive depth. The YAML library needs quadratic time for the first, and does not
 * check the second.
 */
export function nodeProblems(document: Document): NodeProblem[] {
  const problems: NodeProblem[] = [];
  const stack: { readonly node: unknown; readonly depth: number }[] = [{ node: document.contents, depth: 1 }];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const { node, depth } = next;
    if (!isCollection(node)) {
      continue;
    }
    if (depth > DEPTH_MAX) {
      return [{ message: TOO_DEEP, range: rangeOfNode(node) ?? [0, 0] }];
    }
    if (isMap(node)) {
      problems.push(...duplicateKeys(node));
    }
    for (const item of node.items) {
      for (const inner of isPair(item) ? [item.key, item.value] : [item]) {
        stack.push({ node: inner, depth: depth + 1 });
      }
    }
  }
  return problems;
}

/** Whether a key is `<<`, or `!!merge <<` as yq writes it. */
export function isMergeKey(key: unknown): boolean {
  return (
    isScalar(key) && key.source === '<<' && (key.type === 'PLAIN' || key.tag === 'tag:yaml.org,2002:merge')
  );
}

function duplicateKeys(map: YAMLMap): NodeProblem[] {
  const seen = new Set<unknown>();
  const problems: NodeProblem[] = [];
  for (const { key } of map.items) {
    if (!isScalar(key) || key.value === '<<') {
      continue;
    }
    if (seen.has(key.value) && problems.length < 100) {
      const message = `duplicate key ${key.source ?? ''}; remove one of the two`;
      problems.push({ message, range: rangeOfNode(key) ?? [0, 0] });
    }
    seen.add(key.value);
  }
  return problems;
}

export function aliasTargets(document: Document): ReadonlyMap<unknown, unknown> {
  const targets = new Map<unknown, unknown>();
  const anchors = new Map<string, unknown>();
  const stack: unknown[] = [document.contents];
  while (stack.length > 0) {
    const node = stack.pop();
    if (isAlias(node)) {
      targets.set(node, anchors.get(node.source));
    } else if (isPair(node)) {
      stack.push(node.value, node.key);
    } else if (isScalar(node) || isCollection(node)) {
      if (node.anchor !== undefined) {
        anchors.set(node.anchor, node);
      }
      if (isCollection(node)) {
        node.items.toReversed().forEach((item) => stack.push(item));
      }
    }
  }
  return targets;
}

/** Returns the values of `key` in a mapping and in all mappings that are merged into it (`<<`). */
export function valuesUnder(targets: ReadonlyMap<unknown, unknown>, node: unknown, key?: string): unknown[] {
  const found: unknown[] = [];
  const seen = new Set<unknown>();
  const stack = [node];
  const resolved = (candidate: unknown): unknown => (isAlias(candidate) ? targets.get(candidate) : candidate);
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const map = resolved(next);
    if (seen.has(map)) {
      continue;
    }
    seen.add(map);
    if (isSeq(map)) {
      map.items.forEach((item) => stack.push(item));
    }
    for (const pair of isMap(map) ? map.items : []) {
      const name = isScalar(pair.key) ? pair.key.value : undefined;
      if (name === '<<' || isMergeKey(pair.key)) {
        stack.push(pair.value);
      } else if (key === undefined || name === key) {
        found.push(resolved(pair.value));
      }
    }
  }
  return found;
}

export function rangeOfNode(node: unknown): readonly [number, number] | undefined {
  const range = isScalar(node) || isCollection(node) || isAlias(node) ? node.range : undefined;
  return range === null || range === undefined ? undefined : [range[0], range[1]];
}
