import {
  Document,
  Pair,
  YAMLMap,
  YAMLSeq,
  isCollection,
  isNode,
  isPair,
  isScalar,
  visit,
  type Node,
} from 'yaml';

type Collection = YAMLMap | YAMLSeq;

/** An entry of a collection as it was parsed. */
interface Entry {
  readonly item: unknown;
  readonly value: unknown;
  readonly start: number;
  readonly end: number;
}

interface Splice {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

const valueOf = (item: unknown): unknown => (isPair(item) ? item.value : item);
const rangeOf = (node: unknown): Node['range'] => (isNode(node) ? node.range : undefined);

/**
 * Prints modified documents by rewriting only the entries that changed. The `yaml` library would also normalize the
 * indentation, quotes and spacing of all other lines. Create it before the documents are modified.
 */
export class YamlPrinter {
  readonly #text: string;
  readonly #documents: readonly Document[];
  readonly #entries = new Map<unknown, readonly Entry[]>();
  readonly #indent: number;

  /** @param text must end with a line feed. */
  constructor(text: string, documents: readonly Document[]) {
    this.#text = text;
    this.#documents = documents;
    this.#indent = /^services:.*\n(?:\s*(?:#.*)?\n)*( +)/m.exec(text)?.[1]?.length ?? 2;
    for (const document of documents) {
      visit(document, {
        Collection: (_, node) => {
          this.#entries.set(
            node,
            node.items.map((item) => this.#entryOf(item)),
          );
        },
      });
    }
  }

  print(): string {
    const splices = this.#documents
      .flatMap(({ contents }) => (isCollection(contents) ? this.#rootSplices(contents) : []))
      .toSorted((a, b) => a.start - b.start || a.end - b.end);
    let position = 0;
    let out = '';
    for (const { start, end, text } of splices) {
      out += this.#text.slice(position, start) + text;
      position = end;
    }
    return out + this.#text.slice(position);
  }

  #rootSplices(root: Collection): Splice[] {
    const [start = 0, end = 0] = root.range ?? [];
    if (!this.#isChanged(root)) {
      return [];
    }
    return root.flow === true ? [{ start, end, text: this.#render(root, 0) }] : this.#splices(root);
  }

  #entryOf(item: unknown): Entry {
    const [first = 0] = rangeOf(isPair(item) ? item.key : item) ?? [];
    const start = isPair(item) ? first : this.#text.lastIndexOf('-', first - 1);
    return { item, value: valueOf(item), start, end: this.#endOf(item) };
  }

  /** The range of a block collection includes the comments that follow it, so this uses its last value. */
  #endOf(item: unknown): number {
    const value = valueOf(item);
    if (isCollection(value) && value.flow !== true) {
      return this.#endOf(value.items.at(-1));
    }
    const [start = 0, end = 0] = rangeOf(value) ?? [];
    return start === end && isPair(item)
      ? (rangeOf(item.key)?.[1] ?? end)
      : start + this.#text.slice(start, end).trimEnd().length;
  }

  #isChanged(node: unknown): boolean {
    const entries = this.#entries.get(node);
    return (
      isCollection(node) &&
      (entries?.length !== node.items.length ||
        entries.some(
          ({ item, value }, at) =>
            node.items[at] !== item || valueOf(item) !== value || this.#isChanged(value),
        ))
    );
  }

  #splices(node: Collection): Splice[] {
    const remaining = new Set(this.#entries.get(node));
    const [{ start: first } = { start: 0 }] = remaining;
    const lineStart = (at: number): number => this.#text.lastIndexOf('\n', at) + 1;
    const nextLine = (at: number): number => this.#text.indexOf('\n', at) + 1;
    const column = first - lineStart(first);
    const splices: Splice[] = [];
    let position = lineStart(first);
    for (const item of node.items) {
      // A list item that replaces another has the same range.
      const entry = [...remaining].find(
        (old) => old.item === item || (isNode(item) && item.range === rangeOf(old.item)),
      );
      if (entry === undefined) {
        const text = `${' '.repeat(column)}${this.#renderItem(item, column)}\n`;
        splices.push({ start: position, end: position, text });
      } else {
        remaining.delete(entry);
        splices.push(...this.#entrySplices(entry, item, column));
        position = nextLine(entry.end);
      }
    }
    const removals = [...remaining].map(({ start, end }) => ({
      start: lineStart(start),
      end: nextLine(end),
      text: '',
    }));
    return [...splices, ...removals];
  }

  #entrySplices({ value: old, start, end }: Entry, item: unknown, column: number): Splice[] {
    const value = valueOf(item);
    if (value === old && !this.#isChanged(value)) {
      return [];
    }
    if (value === old && isCollection(value) && value.flow !== true && value.items.length > 0) {
      return this.#splices(value);
    }
    const isInline = !isCollection(value) || value.flow === true || value.items.length === 0;
    const text = this.#renderItem(item, column);
    // After a block collection, a trailing comment would describe the wrong line.
    return [{ start, end: isInline ? end : this.#text.indexOf('\n', end), text }];
  }

  /** Renders an entry without the comments around it, which stay in the text. */
  #renderItem(item: unknown, column: number): string {
    const bare = (node: unknown): unknown =>
      isScalar(node) || isCollection(node)
        ? Object.assign(node.clone(), { comment: null, commentBefore: null, spaceBefore: false })
        : node;
    const parent = isPair(item)
      ? Object.assign(new YAMLMap(), { items: [new Pair(bare(item.key), bare(item.value))] })
      : Object.assign(new YAMLSeq(), { items: [bare(item)] });
    return this.#render(parent, column);
  }

  #render(contents: Collection, column: number): string {
    return Object.assign(new Document(undefined, { schema: 'failsafe' }), { contents })
      .toString({
        indent: this.#indent,
        lineWidth: 0,
        doubleQuotedAsJSON: true,
        flowCollectionPadding: false,
        verifyAliasOrder: false,
      })
      .trimEnd()
      .replaceAll(/\n(?=.)/g, `\n${' '.repeat(column)}`);
  }
}
