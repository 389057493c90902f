import { isAlias, isMap, isPair, isScalar, isSeq, type Scalar, type YAMLMap } from 'yaml';

import type { SourceLocation } from '../diagnostics/diagnostics.ts';
import { LimitFinding } from '../diagnostics/limit-finding.ts';
import type { Entry, MergeMark, ScalarTree, Tree } from './tree.ts';
import { DEPTH_MAX, TOO_DEEP, isMergeKey, rangeOfNode } from './yaml-nodes.ts';

/** Maximum total of nodes that the aliases of a file expand to, as a guard against alias bombs. */
const EXPANDED_NODES_MAX = 500_000;

interface Built {
  readonly tree: Tree;
  readonly nodeCount: number;
  /** The levels of collections, including those that aliases add. */
  readonly depth: number;
}

type Extent = Omit<Built, 'tree'>;

/** A problem in a document that is syntactically valid YAML. */
export interface TreeProblem {
  readonly severity: 'error' | 'warning';
  readonly message: string;
  readonly place: SourceLocation;
}

/** Builds a {@link Tree} from each YAML document of a file, resolving aliases and merge keys (`<<`). */
export class TreeBuilder {
  readonly problems: TreeProblem[] = [];
  readonly #text: SourceLocation['text'];
  readonly #anchors = new Map<string, Built>();
  #expandedNodes = 0;

  constructor(text: SourceLocation['text']) {
    this.#text = text;
  }

  /** @throws LimitFinding if the aliases expand too far. */
  build(node: unknown): Tree {
    this.#anchors.clear();
    return this.#build(node).tree;
  }

  #report(severity: TreeProblem['severity'], message: string, place: SourceLocation): void {
    this.problems.push({ severity, message, place });
  }

  #build(node: unknown): Built {
    if (isAlias(node)) {
      const built = this.#anchors.get(node.source);
      if (built === undefined) {
        this.#report('error', `anchor &${node.source} is not defined before this alias`, this.#locate(node));
      }
      this.#expandedNodes += built?.nodeCount ?? 0;
      if (this.#expandedNodes > EXPANDED_NODES_MAX) {
        const message = 'the YAML aliases expand to more than 500,000 values; repeat fewer large values';
        throw new LimitFinding(message, { path: [], place: this.#locate(node) });
      }
      return built ?? leaf(this.#scalar(undefined, node));
    }
    const built = this.#buildNode(node);
    if (built.depth > DEPTH_MAX) {
      throw new LimitFinding(TOO_DEEP, { path: [], place: built.tree.place });
    }
    const anchor = isScalar(node) || isMap(node) || isSeq(node) ? node.anchor : undefined;
    if (anchor !== undefined) {
      this.#anchors.set(anchor, built);
    }
    return built;
  }

  #buildNode(node: unknown): Built {
    const mark = this.#markOf(node);
    const common = { place: this.#locate(node), ...(mark === undefined ? {} : { mark }) };
    if (isMap(node)) {
      const { entries, ...extent } = this.#entries(node);
      return { tree: { kind: 'map', entries, ...common }, ...extent };
    }
    if (isSeq(node)) {
      const items = node.items.map((item) => this.#build(isPair(item) ? item.value : item));
      return {
        tree: { kind: 'list', items: items.map(({ tree }) => tree), ...common },
        ...extentOf(items),
      };
    }
    return leaf({ ...this.#scalar(isScalar(node) ? node : undefined, node), ...common });
  }

  #entries(map: YAMLMap): Extent & { entries: Map<string, Entry> } {
    const entries = new Map<string, Entry>();
    const merged: Built[] = [];
    const built: Built[] = [];
    let depth = 0;
    for (const pair of map.items) {
      const value = this.#build(pair.value);
      built.push(value);
      if (isMergeKey(pair.key)) {
        merged.push(value);
        // The merged entries move up to this mapping.
        depth = Math.max(depth, value.depth - (value.tree.kind === 'list' ? 2 : 1));
      } else {
        depth = Math.max(depth, value.depth);
        const key = isScalar(pair.key) ? textOf(pair.key) : undefined;
        if (key === undefined) {
          this.#report('error', 'a key must be a string', this.#locate(pair.key));
        } else {
          entries.set(key, { keyPlace: this.#locate(pair.key), value: value.tree });
        }
      }
    }
    for (const source of merged.flatMap(({ tree }) => (tree.kind === 'list' ? tree.items : [tree]))) {
      if (source.kind !== 'map') {
        this.#report('error', '<< requires a mapping or a list of mappings', source.place);
        continue;
      }
      for (const [key, entry] of source.entries) {
        if (!entries.has(key)) {
          entries.set(key, entry);
        }
      }
    }
    return { entries, nodeCount: extentOf(built).nodeCount, depth: depth + 1 };
  }

  #scalar(scalar: Scalar | undefined, node: unknown): ScalarTree {
    const { value } = scalar ?? { value: null };
    if (value instanceof Uint8Array) {
      const message = 'the tag !!binary is not supported; write the value as a quoted string';
      this.#report('error', message, this.#locate(node));
    }
    const text = scalar === undefined ? '' : textOf(scalar);
    const normalized = typeof value === 'bigint' ? Number(value) : value instanceof Object ? text : value;
    const isPlain =
      typeof normalized === 'string' || typeof normalized === 'number' || typeof normalized === 'boolean';
    return {
      kind: 'scalar',
      text,
      value: isPlain ? normalized : null,
      place: this.#locate(node),
    };
  }

  #markOf(node: unknown): MergeMark | undefined {
    const tag = isScalar(node) || isMap(node) || isSeq(node) ? node.tag : undefined;
    if (tag === '!reset' || tag === '!override') {
      return tag === '!reset' ? 'reset' : 'override';
    }
    if (tag?.startsWith('!') === true && tag !== '!') {
      this.#report('warning', `the tag ${tag} is not supported and is ignored`, this.#locate(node));
    }
    return undefined;
  }

  #locate(node: unknown): SourceLocation {
    return { text: this.#text, range: rangeOfNode(node) ?? [0, 0] };
  }
}

/** Returns the source text of a scalar; empty for null. */
function textOf({ value, source }: Scalar): string {
  if (typeof value === 'string') {
    return value;
  }
  return value === null || value === undefined ? '' : (source ?? JSON.stringify(value));
}

const leaf = (tree: ScalarTree): Built => ({ tree, nodeCount: 1, depth: 0 });

const extentOf = (children: readonly Built[]): Extent => ({
  nodeCount: children.reduce((sum, { nodeCount }) => sum + nodeCount, 1),
  depth: 1 + children.reduce((max, { depth }) => Math.max(max, depth), 0),
});
