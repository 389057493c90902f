import { isRecord } from '@skep/kernel/json';

import { durationText } from '../changes/value-text.ts';
import type { OptionKind, SpecOption } from './spec-options.ts';
import { parseDurationField } from './unit-fields.ts';

export type OptionErrorCode = 'duration' | 'number' | 'ratio' | 'pairLine' | 'ulimitLine';

type Parsed = { readonly value: unknown } | { readonly code: OptionErrorCode; readonly detail: string };

interface Ulimit {
  readonly name: string;
  readonly soft: number;
  readonly hard: number;
}

/** Returns the lines of a text, without blank lines and comments. */
export function linesOf(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'));
}

/** Splits `key=value` at the first `=`. A bare key has an empty value. */
export function splitPair(entry: string): readonly [key: string, value: string] {
  const [key = '', ...value] = entry.split('=');
  return [key, value.join('=')];
}

function parsePairs(text: string): Parsed {
  const invalid = linesOf(text).find((line) => line.startsWith('='));
  return invalid === undefined
    ? { value: Object.fromEntries(linesOf(text).map((line) => splitPair(line))) }
    : { code: 'pairLine', detail: invalid };
}

function parseUlimits(text: string): Parsed {
  const value: Ulimit[] = [];
  for (const line of linesOf(text)) {
    const [, name, soft, hard = soft] = /^(\w+)=(-?\d+)(?::(-?\d+))?$/.exec(line) ?? [];
    if (name === undefined) {
      return { code: 'ulimitLine', detail: line };
    }
    value.push({ name, soft: Number(soft), hard: Number(hard) });
  }
  return { value };
}

const PARSERS: Readonly<Record<OptionKind, (text: string) => Parsed>> = {
  text: (value) => ({ value }),
  choice: (value) => ({ value }),
  flag: (text) => ({ value: text === 'true' }),
  count: (text) => (/^\d+$/.test(text) ? { value: Number(text) } : { code: 'number', detail: text }),
  duration: (text) => {
    const value = parseDurationField(text);
    return value === undefined ? { code: 'duration', detail: text } : { value };
  },
  ratio: (text) => {
    const ratio = Number(text.replace(',', '.'));
    return ratio >= 0 && ratio <= 1 ? { value: Math.round(ratio * 1000) } : { code: 'ratio', detail: text };
  },
  lines: (text) => ({ value: linesOf(text) }),
  spreads: (text) => ({ value: linesOf(text).map((spread) => ({ spread })) }),
  pairs: parsePairs,
  ulimits: parseUlimits,
};

/** Converts the text of an option to its value in the spec, which is undefined for an empty text. */
export function parseOption({ kind, fallback }: SpecOption, text: string): Parsed {
  return text.trim() === '' ? { value: fallback } : PARSERS[kind](text.trim());
}

function valueAt(root: unknown, path: string): unknown {
  return path.split('.').reduce((value, key) => (isRecord(value) ? value[key] : undefined), root);
}

/** Returns the text of an option's value in a spec. */
export function optionText({ path, kind, fallback }: SpecOption, spec: unknown): string {
  const value = valueAt(spec, path);
  if (value === undefined || value === fallback) {
    return '';
  }
  switch (kind) {
    case 'duration':
      return durationText(value as number);
    case 'ratio':
      return String((value as number) / 1000);
    case 'lines':
      return (value as readonly string[]).join('\n');
    case 'spreads':
      return (value as readonly { readonly spread: string }[]).map(({ spread }) => spread).join('\n');
    case 'pairs':
      return Object.entries(value as Readonly<Record<string, string>>)
        .map((pair) => pair.join('='))
        .join('\n');
    case 'ulimits':
      return (value as readonly Ulimit[])
        .map(({ name, soft, hard }) => `${name}=${String(soft)}:${String(hard)}`)
        .join('\n');
    case 'text':
    case 'choice':
      return value as string;
    case 'count':
    case 'flag':
      return JSON.stringify(value);
  }
}
