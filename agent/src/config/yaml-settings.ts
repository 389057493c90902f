import { LineCounter, isAlias, isMap, isScalar, isSeq, parseDocument, type Document, type Pair } from 'yaml';

import { closest } from '@skep/kernel';
import { adviceFor, normalizeSpaces } from '@skep/kernel/pasted-yaml';

import { OPTIONS } from './options.ts';
import {
  isSetting,
  normalizeOptionName,
  type RawSetting,
  type RawSettings,
  type OptionName,
} from './raw-settings.ts';

const TRUE: readonly string[] = ['true', 'yes', 'on', '1'];
const FALSE: readonly string[] = ['false', 'no', 'off', '0'];
const EMPTY: readonly string[] = ['', '~', 'null'];

/** A scalar. It is always a string, so that `no`, `010` and `1.10` stay as typed. */
interface Text {
  readonly text: string;
  readonly line: number;
}

/** Parses YAML settings, and reports syntax errors and unknown keys. */
export function readSettings(path: string, source: string): RawSettings {
  const text = normalizeSpaces(source);
  const lines = new LineCounter();
  const document = parseDocument(text, { schema: 'failsafe', lineCounter: lines, prettyErrors: false });
  const lineAt = (offset: number): number => Math.max(1, lines.linePos(offset).line);
  const { contents, errors } = document;
  // Further errors are usually consequences of the first.
  const [error] = errors;
  if (error !== undefined) {
    const advice = adviceFor(text, error.pos[0], error.message);
    return { settings: [], problems: [`${path}:${String(lineAt(error.pos[0]))}: invalid YAML: ${advice}`] };
  }
  if (contents === null || (isScalar(contents) && contents.source === '')) {
    return { settings: [], problems: [] };
  }
  if (!isMap(contents)) {
    return { settings: [], problems: [`${path}:1: must be a YAML mapping, such as "log-level: info"`] };
  }
  const read = contents.items.map((pair) => readPair({ path, document, lineAt }, pair));
  return {
    settings: read.filter((each) => typeof each === 'object'),
    problems: read.filter((each) => typeof each === 'string'),
  };
}

interface Source {
  readonly path: string;
  readonly document: Document;
  readonly lineAt: (offset: number) => number;
}

/** Returns the setting, an error message, or undefined if the value is empty. */
function readPair(source: Source, { key, value }: Pair): RawSetting | string | undefined {
  const { path, document, lineAt } = source;
  const [name, line] = isScalar<string>(key) ? [key.value, lineAt(key.range?.[0] ?? 0)] : ['', 1];
  const location = `${path}:${String(line)}: ${name}`;
  if (!isSetting(name)) {
    return `${location}: ${describeUnknownKey(name)}`;
  }
  const node = isAlias(value) ? value.resolve(document) : value;
  const isList = 'multiple' in OPTIONS[name];
  const items = isSeq(node) ? node.items : [value];
  const texts = items.map((item) => textOf(source, item, line));
  if (texts.includes(undefined) || (isSeq(node) && !isList)) {
    return `${location}: must be ${isList ? 'a list of strings' : 'a single value'}`;
  }
  const values = texts.filter((each) => typeof each === 'object');
  if (isList) {
    const locations = values.map((each) => `${path}:${String(each.line)}: ${name}`);
    return { name, value: values.map((each) => each.text), locations };
  }
  return values[0] === undefined ? undefined : parseScalar(name, values[0].text, location);
}

function parseScalar(name: OptionName, text: string, location: string): RawSetting | string {
  if (OPTIONS[name].type === 'string') {
    return { name, value: text, locations: [location] };
  }
  const isTrue = TRUE.includes(text.toLowerCase());
  return isTrue || FALSE.includes(text.toLowerCase())
    ? { name, value: isTrue, locations: [location] }
    : `${location} ${JSON.stringify(text)}: must be true or false`;
}

/** Returns undefined if the node is not a scalar. */
function textOf({ document, lineAt }: Source, value: unknown, line: number): Text | 'empty' | undefined {
  const node = isAlias(value) ? value.resolve(document) : value;
  if (node === null || node === undefined) {
    return 'empty';
  }
  if (!isScalar<string | null>(node)) {
    return undefined;
  }
  const text = node.value ?? '';
  const start = node.range?.[0];
  return node.type === 'PLAIN' && EMPTY.includes(text)
    ? 'empty'
    : { text, line: start === undefined ? line : lineAt(start) };
}

function describeUnknownKey(name: string): string {
  const normalized = normalizeOptionName(name);
  if (Object.hasOwn(OPTIONS, normalized)) {
    return isSetting(normalized)
      ? `unknown setting; did you mean ${normalized}?`
      : 'only valid on the command line; remove this line';
  }
  const similar = closest(normalized, Object.keys(OPTIONS).filter(isSetting));
  return similar.length === 0
    ? 'unknown setting; see swarmd --help'
    : `unknown setting; did you mean ${similar.join(' or ')}?`;
}
