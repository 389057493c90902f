import { parseBytes } from '@skep/kernel';

import { invalid } from './errors.ts';
import { splitAssignment, suggestion } from './flags.ts';

const TYPES = ['bind', 'cache', 'tmpfs', 'secret', 'ssh'] as const;
const SHARING: readonly string[] = ['shared', 'private', 'locked'];
const WITH_OWNER: readonly string[] = ['cache', 'secret', 'ssh'];

/** The mount types that take each option. */
const OPTIONS: ReadonlyMap<string, readonly string[]> = new Map([
  ...['type', 'target', 'source', 'id', 'ro', 'rw'].map((name) => [name, TYPES] as const),
  ...['mode', 'uid', 'gid'].map((name) => [name, WITH_OWNER] as const),
  ['from', ['bind', 'cache']],
  ['sharing', ['cache']],
  ['size', ['tmpfs']],
  ['required', ['secret', 'ssh']],
  ['env', ['secret']],
]);

const ALIASES: ReadonlyMap<string, string> = new Map([
  ['dst', 'target'],
  ['destination', 'target'],
  ['src', 'source'],
  ['readonly', 'ro'],
  ['readwrite', 'rw'],
]);

/** The options of one `--mount` flag. Every method throws SwarmError `invalid_argument` for a bad value. */
export class MountOptions {
  readonly type: (typeof TYPES)[number];
  readonly #values = new Map<string, string>();

  constructor(csv: string, expand: (word: string) => string) {
    for (const field of csv.match(/"(?:[^"]|"")*"|[^,]+/g) ?? []) {
      this.#add(field.startsWith('"') ? field.slice(1, -1).replaceAll('""', '"') : field, expand);
    }
    const written = this.text('type').toLowerCase() || 'bind';
    const type = TYPES.find((each) => each === written);
    if (type === undefined) {
      throw invalid(`unsupported mount type "${written}"${suggestion(written, TYPES)}`);
    }
    this.type = type;
    const misplaced = [...this.#values.keys()].find((name) => OPTIONS.get(name)?.includes(type) !== true);
    if (misplaced !== undefined) {
      throw invalid(`${misplaced} not allowed for "${type}" type mounts`);
    }
  }

  #add(field: string, expand: (word: string) => string): void {
    const [key, value] = splitAssignment(field);
    const name = ALIASES.get(key.toLowerCase()) ?? key.toLowerCase();
    if (value === undefined && !['ro', 'rw', 'required'].includes(name)) {
      throw invalid(`invalid field '${field}' must be a key=value pair`);
    }
    if (!OPTIONS.has(name)) {
      throw invalid(`unexpected key '${key}' in '${field}'${suggestion(key, [...OPTIONS.keys()])}`);
    }
    if (name === 'from' && value?.includes('$') === true) {
      throw invalid("'from' doesn't support variable expansion, define alias stage instead");
    }
    this.#values.set(name, expand(value ?? 'true'));
  }

  text(name: string): string {
    return this.#values.get(name) ?? '';
  }

  boolean(name: string): boolean {
    return /^[1t]/i.test(this.#checked(name, /^(?:[01tf]|true|false)$/i) ?? '');
  }

  get isReadOnly(): boolean {
    const last = [...this.#values.keys()].findLast((name) => name === 'ro' || name === 'rw');
    return last === undefined ? this.type === 'bind' : this.boolean(last) === (last === 'ro');
  }

  get sharing(): string {
    const sharing = this.text('sharing').toLowerCase() || 'shared';
    if (!SHARING.includes(sharing)) {
      throw invalid(`unsupported sharing value "${sharing}"${suggestion(sharing, SHARING)}`);
    }
    return sharing;
  }

  get sizeBytes(): number {
    const size = parseBytes(this.text('size') || '0');
    if (!size.ok) {
      throw invalid(`invalid value for size: ${this.text('size')}`);
    }
    return size.value;
  }

  access(defaultMode: string): { readonly mode: number; readonly uid: number; readonly gid: number } {
    const id = (name: string): number => Number(this.#checked(name, /^\d{1,10}$/) ?? 0);
    const mode = Number.parseInt(this.#checked('mode', /^0*[0-7]{1,4}$/) ?? defaultMode, 8);
    return { mode, uid: id('uid'), gid: id('gid') };
  }

  #checked(name: string, pattern: RegExp): string | undefined {
    const value = this.#values.get(name);
    if (value !== undefined && !pattern.test(value)) {
      throw invalid(`invalid value ${value} for ${name}`);
    }
    return value;
  }
}
