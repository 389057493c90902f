import {
  Alias,
  Pair,
  Scalar,
  YAMLMap,
  YAMLSeq,
  isAlias,
  isCollection,
  isMap,
  isScalar,
  isSeq,
  parseAllDocuments,
  visit,
  type Document,
} from 'yaml';

import type { Budget } from '@skep/kernel/budget';

import { VALUE_SIZE, stackBudget } from '../text/limits.ts';
import { aliasTargets, isMergeKey } from '../tree/yaml-nodes.ts';
import { YamlPrinter } from './yaml-printer.ts';

export type Path = readonly string[];

/** Text that every YAML version reads as a string without quotes. */
const PLAIN = /^(?!(?:y|n|yes|no|on|off|true|false|null)$)(?:[a-z_/][\w./:@=,%-]*|[1-9]\d*[a-z]+)$/i;

/** Creates a scalar without quotes, for a number or a boolean. */
export const plainOf = (text: string): Scalar => Object.assign(new Scalar(text), { type: Scalar.PLAIN });

/** Creates a scalar that is read back as a string. */
export function scalarOf(text: string): Scalar {
  return Object.assign(new Scalar(text), { type: PLAIN.test(text) ? Scalar.PLAIN : Scalar.QUOTE_DOUBLE });
}

export function mapOf(entries: Readonly<Record<string, unknown>>): YAMLMap {
  const items = Object.entries(entries).map(([key, value]) => new Pair(scalarOf(key), value));
  return Object.assign(new YAMLMap(), { items });
}

/** Returns the text of a scalar. Null has none. */
export function textOf(node: unknown): string | undefined {
  return isScalar(node) && !(node.type === Scalar.PLAIN && /^(?:|~|null)$/i.test(String(node.value)))
    ? String(node.value)
    : undefined;
}

const keyOf = ({ key }: Pair): string => (isScalar(key) ? String(key.value) : '');

/**
 * Edits a YAML text of several documents. Reads follow aliases and merge keys. A write never goes through an alias: it
 * gives the path its own collections first. Scalars stay text, so that a value such as `0440` is copied as written.
 */
export class YamlEditor {
  readonly documents: readonly Document[];
  readonly #targets: Map<unknown, unknown>;
  readonly #printer: YamlPrinter;

  /** @throws Error if the text is not valid YAML. */
  constructor(source: string) {
    const text = source.endsWith('\n') ? source : `${source}\n`;
    this.documents = [
      ...parseAllDocuments(text, { schema: 'failsafe', uniqueKeys: false, logLevel: 'silent' }),
    ];
    const [error] = this.documents.flatMap(({ errors }) => errors);
    if (error !== undefined) {
      throw new Error(`the Compose file is not valid YAML (${error.code})`);
    }
    this.#targets = new Map(this.documents.flatMap((document) => [...aliasTargets(document)]));
    this.#printer = new YamlPrinter(text, this.documents);
  }

  get hasAliases(): boolean {
    return this.#targets.size > 0;
  }

  resolve(node: unknown): unknown {
    return isAlias(node) ? this.#targets.get(node) : node;
  }

  /** Returns the resolved entries of a mapping, including the merged ones. */
  entriesOf(node: unknown): Map<string, unknown> {
    const map = this.resolve(node);
    const entries = new Map<string, unknown>();
    for (const pair of isMap(map) ? map.items : []) {
      const value = this.resolve(pair.value);
      if (isMergeKey(pair.key)) {
        const merged = (isSeq(value) ? value.items : [value]).flatMap((each) => [...this.entriesOf(each)]);
        merged.forEach(([key, inner]) => entries.set(key, entries.get(key) ?? inner));
      } else {
        entries.set(keyOf(pair), value ?? plainOf(''));
      }
    }
    return entries;
  }

  get(document: Document, path: Path): unknown {
    return path.reduce<unknown>((node, key) => this.entriesOf(node).get(key), document.contents);
  }

  /** Returns a deep copy without aliases, anchors and comments. */
  copy(source: unknown): unknown {
    const node = this.resolve(source);
    if (isScalar(node)) {
      const isBlock = node.type?.startsWith('BLOCK') === true || String(node.value).includes('\n');
      return Object.assign(new Scalar(node.value), {
        type: isBlock ? Scalar.QUOTE_DOUBLE : node.type,
        tag: node.tag,
      });
    }
    if (isSeq(node)) {
      const items = node.items.map((item) => this.copy(item));
      return Object.assign(new YAMLSeq(), { items, flow: node.flow, tag: node.tag });
    }
    const items = [...this.entriesOf(node)].map(([key, value]) => new Pair(scalarOf(key), this.copy(value)));
    return Object.assign(new YAMLMap(), { items, tag: isMap(node) ? node.tag : undefined });
  }

  /** Returns a text that is equal for nodes with equal content. */
  fingerprint(source: unknown, budget: Budget = stackBudget()): string {
    const node = this.resolve(source);
    budget.spend(VALUE_SIZE + (textOf(node)?.length ?? 0));
    if (isMap(node)) {
      const entries = [...this.entriesOf(node)].map(([key, value]) => {
        budget.spend(key.length);
        return `${JSON.stringify(key)}:${this.fingerprint(value, budget)}`;
      });
      return `{${entries.toSorted().join()}}`;
    }
    return isSeq(node)
      ? `[${node.items.map((item) => this.fingerprint(item, budget)).join()}]`
      : JSON.stringify(textOf(node) ?? null);
  }

  /** Returns the collection at a path for modification. Missing ones are created as mappings. */
  own(document: Document, path: Path): YAMLMap | YAMLSeq {
    return path.reduce(
      (parent, key) => this.#ownChild(parent as YAMLMap, key),
      document.contents as YAMLMap | YAMLSeq,
    );
  }

  #ownChild(map: YAMLMap, key: string): YAMLMap | YAMLSeq {
    const own = map.items.find((pair) => keyOf(pair) === key)?.value;
    if (isCollection(own)) {
      return own;
    }
    const shared = this.entriesOf(map).get(key);
    const child = isCollection(shared) ? this.#derive(shared) : new YAMLMap();
    put(map, key, child);
    return child;
  }

  /** A mapping with an anchor is merged, so that later changes of it still apply. */
  #derive(shared: YAMLMap | YAMLSeq): YAMLMap | YAMLSeq {
    if (isSeq(shared) || shared.anchor === undefined) {
      return this.copy(shared) as YAMLMap | YAMLSeq;
    }
    const alias = new Alias(shared.anchor);
    this.#targets.set(alias, shared);
    const key = Object.assign(plainOf('<<'), { source: '<<' });
    return Object.assign(new YAMLMap(), { items: [new Pair(key, alias)] });
  }

  set(document: Document, path: Path, value: unknown): void {
    const old = this.get(document, path);
    if (old === undefined || this.fingerprint(old) !== this.fingerprint(value)) {
      put(this.own(document, path.slice(0, -1)) as YAMLMap, path.at(-1) ?? '', value);
    }
  }

  remove(document: Document, path: Path): void {
    const key = path.at(-1) ?? '';
    if (this.get(document, path) === undefined) {
      return;
    }
    const map = this.own(document, path.slice(0, -1)) as YAMLMap;
    map.items = map.items.filter((pair) => keyOf(pair) !== key);
    const entries = this.entriesOf(map);
    // YAML cannot remove a merged key, so the other merged keys are copied.
    if (entries.delete(key)) {
      map.items = map.items.filter((pair) => !isMergeKey(pair.key));
      map.items.forEach((pair) => entries.delete(keyOf(pair)));
      entries.forEach((value, name) => put(map, name, this.copy(value)));
    }
    this.prune(document, path.slice(0, -1));
  }

  /** Removes a collection within a service or secret if it is empty. */
  prune(document: Document, path: Path): void {
    const node = this.get(document, path);
    if (path.length > 2 && isCollection(node) && node.items.length === 0 && node.tag === undefined) {
      this.remove(document, path);
    }
  }

  /** @throws Error if the printed text would not have the intended content. */
  print(): string {
    for (const document of this.documents) {
      const current = aliasTargets(document);
      // An alias keeps its value if its anchor was replaced or removed.
      visit(document, {
        Alias: (_, alias) =>
          current.get(alias) === this.resolve(alias) ? undefined : (this.copy(alias) as Scalar),
      });
    }
    const text = this.#printer.print();
    const contentOf = (editor: YamlEditor): string =>
      editor.documents.map(({ contents }) => editor.fingerprint(contents)).join();
    if (contentOf(new YamlEditor(text)) !== contentOf(this)) {
      throw new Error('the layout of the Compose file is not supported');
    }
    return text;
  }
}

function put(map: YAMLMap, key: string, value: unknown): void {
  const pair = map.items.find((each) => keyOf(each) === key);
  if (pair === undefined) {
    map.items.push(new Pair(scalarOf(key), value));
  } else {
    pair.value = value;
  }
}
