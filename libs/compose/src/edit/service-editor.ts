import { YAMLSeq, isMap, isSeq, type Document } from 'yaml';

import { settingNodeAt } from '../tree/setting-nodes.ts';
import { mapOf, plainOf, scalarOf, textOf, type Path, type YamlEditor } from './yaml-editor.ts';

/** Escapes a value, so that it is not interpolated. */
export const literal = (text: string): string => text.replaceAll('$', () => '$$');

const LABELS = ['deploy', 'labels'];

/** A value of a service in one document. */
interface Slot {
  readonly document: Document;
  /** Undefined for a name without a value. */
  readonly text: string | undefined;
  readonly set: (text: string) => void;
  readonly remove: () => void;
}

/** Edits one service in the document and the notation that it already uses. Removals return whether they found a value. */
export class ServiceEditor {
  readonly #yaml: YamlEditor;
  readonly #root: Path;
  readonly #documents: readonly Document[];

  constructor(yaml: YamlEditor, key: string) {
    this.#yaml = yaml;
    this.#root = ['services', key];
    this.#documents = yaml.documents.filter((document) => yaml.get(document, this.#root) !== undefined);
  }

  get exists(): boolean {
    return this.#documents.length > 0;
  }

  /** Returns the variable that takes effect, if the file sets it. */
  variable(name: string): Pick<Slot, 'text'> | undefined {
    return this.#pairSlots(['environment'], name).at(-1);
  }

  setVariable(name: string, value: string | undefined): boolean {
    return write(this.#pairSlots(['environment'], name), value, (text) =>
      this.#addPair(['environment'], name, text),
    );
  }

  /** Writes the first path, unless the file uses one of the others. */
  setField(paths: readonly Path[], value: string | undefined): boolean {
    const [path = []] = paths;
    return write(
      paths.flatMap((each) => this.#fieldSlots(each)),
      value,
      (text) => this.#yaml.set(this.#documentFor(path), [...this.#root, ...path], settingOf(text)),
    );
  }

  /** A new setting goes to `x-skep`, unless the service has its settings as labels. */
  setLabel(label: string, value: string | undefined): boolean {
    const path = ['x-skep', ...label.split('.').slice(1)];
    const node = label.startsWith('skep.') ? settingNodeAt([...this.#root, ...path]) : undefined;
    const { valueKey } = node?.setting ?? {};
    const paths = node === undefined ? [] : [path, ...(valueKey === undefined ? [] : [[...path, valueKey]])];
    const slots = [
      ...[LABELS, ['labels']].flatMap((each) => this.#pairSlots(each, label)),
      ...paths.flatMap((each) => this.#fieldSlots(each)),
    ].toSorted((a, b) => this.#documents.indexOf(a.document) - this.#documents.indexOf(b.document));
    const usesLabels = this.#documents.some((document) =>
      [...this.#pairsOf(document, LABELS).keys()].some((key) => key.startsWith('skep.')),
    );
    return write(slots, value, (text) => {
      if (node?.setting === undefined || usesLabels) {
        this.#addPair(LABELS, label, text);
      } else {
        this.#addSetting(path, valueKey, text);
      }
    });
  }

  /** Replaces the secret that has a target, or removes it. */
  setSecret(target: string, item: unknown): boolean {
    const targetOf = (each: unknown): string | undefined => {
      const fields = this.#yaml.entriesOf(each);
      return textOf(fields.get('target') ?? fields.get('source') ?? this.#yaml.resolve(each));
    };
    const path = [...this.#root, 'secrets'];
    const owners = this.#documents.filter((document) => {
      const list = this.#yaml.get(document, path);
      return isSeq(list) && list.items.some((each) => targetOf(each) === target);
    });
    for (const document of owners) {
      const list = this.#yaml.own(document, path) as YAMLSeq;
      list.items = list.items.flatMap((each) => (targetOf(each) === target ? (item ?? []) : [each]));
      this.#yaml.prune(document, path);
    }
    if (owners.length === 0 && item !== undefined) {
      const document = this.#documentFor(['secrets']);
      if (!isSeq(this.#yaml.get(document, path))) {
        this.#yaml.set(document, path, new YAMLSeq());
      }
      (this.#yaml.own(document, path) as YAMLSeq).items.push(item);
    }
    return owners.length > 0 || item !== undefined;
  }

  /** A later document can replace a section, so a new value goes to the last one that has its section. */
  #documentFor([section = '']: Path): Document {
    const has = (document: Document): boolean =>
      this.#yaml.get(document, [...this.#root, section]) !== undefined;
    return this.#documents.findLast(has) ?? (this.#documents[0] as Document);
  }

  #fieldSlots(at: Path): Slot[] {
    const path = [...this.#root, ...at];
    return this.#documents.flatMap((document) => {
      const node = this.#yaml.get(document, path);
      const set = (text: string): void => this.#yaml.set(document, path, settingOf(text));
      const remove = (): void => this.#yaml.remove(document, path);
      return node === undefined || isMap(node) ? [] : [{ document, text: textOf(node), set, remove }];
    });
  }

  /** Reads a mapping, or a list of `NAME=value`. */
  #pairsOf(document: Document, at: Path): Map<string, string | undefined> {
    const node = this.#yaml.get(document, [...this.#root, ...at]);
    return new Map(
      isSeq(node)
        ? node.items.map((item) => this.#splitItem(item))
        : [...this.#yaml.entriesOf(node)].map(([key, value]) => [key, textOf(value)]),
    );
  }

  #splitItem(item: unknown): [name: string, value: string | undefined] {
    const [name = '', ...value] = (textOf(this.#yaml.resolve(item)) ?? '').split('=');
    return [name, value.length === 0 ? undefined : value.join('=')];
  }

  #pairSlots(at: Path, name: string): Slot[] {
    return this.#documents.flatMap((document) => {
      const pairs = this.#pairsOf(document, at);
      const set = (text?: string): void => this.#setPair(document, [...this.#root, ...at], [name, text]);
      return pairs.has(name) ? [{ document, text: pairs.get(name), set, remove: set }] : [];
    });
  }

  #addPair(at: Path, name: string, text: string): void {
    this.#setPair(this.#documentFor(at), [...this.#root, ...at], [name, text]);
  }

  #setPair(document: Document, path: Path, [name, text]: readonly [string, string | undefined]): void {
    if (isSeq(this.#yaml.get(document, path))) {
      const list = this.#yaml.own(document, path) as YAMLSeq;
      const old = list.items.findLast((item) => this.#splitItem(item)[0] === name);
      const range = (old as YAMLSeq | undefined)?.range;
      const added =
        text === undefined ? [] : [Object.assign(scalarOf(`${name}=${text}`), range && { range })];
      const replace = (item: unknown): unknown[] => (item === old ? added : []);
      list.items = list.items.flatMap((item) => (this.#splitItem(item)[0] === name ? replace(item) : [item]));
      list.items.push(...(old === undefined ? added : []));
      this.#yaml.prune(document, path);
    } else if (text === undefined) {
      this.#yaml.remove(document, [...path, name]);
    } else {
      this.#yaml.set(document, [...path, name], scalarOf(text));
    }
  }

  /** Adds a value to `x-skep`. A parent in short form, such as `domain: a.test`, gets its long form first. */
  #addSetting(at: Path, valueKey: string | undefined, text: string): void {
    const document = this.#documentFor(at);
    const path = [...this.#root, ...at];
    for (let length = this.#root.length + 2; length < path.length; length += 1) {
      const parent = path.slice(0, length);
      const short = this.#yaml.get(document, parent);
      const key = settingNodeAt(parent)?.setting?.valueKey;
      if (key !== undefined && (isSeq(short) || textOf(short) !== undefined)) {
        this.#yaml.set(document, parent, mapOf({ [key]: this.#yaml.copy(short) }));
      }
    }
    const isLong = valueKey !== undefined && isMap(this.#yaml.get(document, path));
    this.#yaml.set(document, isLong ? [...path, valueKey] : path, settingOf(text));
  }
}

const settingOf = (text: string): unknown =>
  /^(?:0|[1-9]\d{0,14}|true|false)$/.test(text) ? plainOf(text) : scalarOf(text);

/** Sets the slots that take effect, which are those of the last document. Without a value, it removes all slots. */
function write(slots: readonly Slot[], value: string | undefined, add: (text: string) => void): boolean {
  if (value === undefined) {
    slots.forEach(({ remove }) => remove());
    return slots.length > 0;
  }
  const effective = slots.filter(({ document }) => document === slots.at(-1)?.document);
  effective.filter(({ text }) => text !== literal(value)).forEach(({ set }) => set(literal(value)));
  if (slots.length === 0) {
    add(literal(value));
  }
  return true;
}
