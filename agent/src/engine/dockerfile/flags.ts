import { closest } from '@skep/kernel';

import { invalid } from './errors.ts';
import type { Statement } from './syntax.ts';

/** The values of each flag, in order. A boolean flag has the value `true` or `false`. */
export type Flags = ReadonlyMap<string, readonly string[]>;

const FLAGS_BY_KEYWORD: Readonly<Record<string, readonly string[]>> = {
  FROM: ['platform'],
  RUN: ['mount', 'network', 'security', 'device'],
  COPY: ['from', 'chown', 'chmod', 'link', 'exclude', 'parents'],
  ADD: ['chown', 'chmod', 'link', 'exclude', 'checksum', 'keep-git-dir', 'unpack'],
  HEALTHCHECK: ['interval', 'timeout', 'start-period', 'start-interval', 'retries'],
};
const BOOLEAN: readonly string[] = ['link', 'parents', 'keep-git-dir', 'unpack'];
const REPEATABLE: readonly string[] = ['mount', 'exclude', 'device'];

/** Splits `name=value`. The value is undefined if there is no equals sign. */
export function splitAssignment(text: string): readonly [name: string, value: string | undefined] {
  const equals = text.indexOf('=');
  return equals === -1 ? [text, undefined] : [text.slice(0, equals), text.slice(equals + 1)];
}

/** The end of an error message for a word that looks like a typo. */
export function suggestion(word: string, known: readonly string[]): string {
  const [similar] = closest(word.slice(0, 100), known);
  return similar === undefined ? '' : ` (did you mean ${similar}?)`;
}

/** @throws SwarmError `invalid_argument` */
export function parseFlags({ keyword, flags }: Pick<Statement, 'keyword' | 'flags'>): Flags {
  const known = FLAGS_BY_KEYWORD[keyword] ?? [];
  const parsed = new Map<string, string[]>();
  for (const [name, written] of flags.map(splitAssignment)) {
    if (!known.includes(name)) {
      throw invalid(`unknown flag: --${name}${suggestion(name, known)}`);
    }
    if (parsed.has(name) && !REPEATABLE.includes(name)) {
      throw invalid(`duplicate flag specified: --${name}`);
    }
    const isBoolean = BOOLEAN.includes(name);
    const value = isBoolean ? (written ?? 'true').toLowerCase() : written;
    if (value === undefined) {
      throw invalid(`missing a value on flag: --${name}`);
    }
    if (isBoolean && value !== 'true' && value !== 'false') {
      throw invalid(`expecting boolean value for flag --${name}, not: ${value}`);
    }
    const values = parsed.get(name) ?? [];
    values.push(value);
    parsed.set(name, values);
  }
  return parsed;
}

export function flagValue(flags: Flags, name: string): string {
  return flags.get(name)?.[0] ?? '';
}
