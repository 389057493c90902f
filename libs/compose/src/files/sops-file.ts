// The structure of a file that SOPS has encrypted. Its keys are plain text, so the parser needs no private key.
import { isMap, isScalar, isSeq, parseAllDocuments, stringify, type Scalar, type YAMLMap } from 'yaml';

import { decodeText, errorMessage, fail, isRecord, ok, present, type Result } from '@skep/kernel';
import { Budget, LimitError } from '@skep/kernel/budget';

import { parseEnvFile } from '../text/env-file.ts';
import { nodeProblems, rangeOfNode, TOO_DEEP } from '../tree/yaml-nodes.ts';
import { lineAt, spendOnTokens, tokenBudget } from '../tree/yaml-tokens.ts';

export interface SopsValue {
  /** The keys from the root to the value, without list indexes. They are the authenticated data of its encryption. */
  readonly keys: readonly string[];
  /** `ENC[…]`, or an unencrypted value as the MAC covers it. */
  readonly text: string;
}

export interface SopsFile {
  readonly path: string;
  readonly format: 'dotenv' | 'yaml' | 'json' | 'binary';
  /** The data key, encrypted for each age recipient. */
  readonly ageKeys: readonly { readonly recipient: string; readonly enc: string }[];
  readonly mac: string;
  readonly lastModified: string;
  readonly isMacOnlyEncrypted: boolean;
  /** In document order, without comments. */
  readonly values: readonly SopsValue[];
  /** A YAML or JSON file without its metadata and comments. Its values are still encrypted. */
  readonly document: string;
  /** Whether the file is one mapping of scalars, as an env file must be. */
  readonly isFlat: boolean;
}

const ENCRYPTED = String.raw`ENC\[AES256_GCM,data:([\w+/=]*),iv:([\w+/=]+),tag:([\w+/=]+),type:(\w+)\]`;
const ENCRYPTED_VALUE = new RegExp(`^${ENCRYPTED}$`);

/** Returns the Base64 parts of an encrypted value, or undefined for any other text. */
export function parseSopsValue(text: string): Record<'data' | 'iv' | 'tag' | 'type', string> | undefined {
  const [match, data = '', iv = '', tag = '', type = ''] = ENCRYPTED_VALUE.exec(text) ?? [];
  return match === undefined ? undefined : { data, iv, tag, type };
}

/** Whether a file has the MAC of SOPS, in any of its formats. */
export function hasSopsMac(bytes: Uint8Array): boolean {
  const text = decodeText(bytes, '');
  return text.ok && /mac"?\s*[:=]\s*["']?ENC\[AES256_GCM,/.test(text.value);
}

/** The cost of a value in addition to its keys. A manager decrypts each value separately. */
const SOPS_VALUE_SIZE = 128;

/** The budget of all encrypted files of a stack. */
export const sopsBudget = (): Budget =>
  new Budget(
    4 * 1024 * 1024,
    'the files that SOPS has encrypted have too many values or too long keys; encrypt large files with --input-type binary',
  );

/** Pays for a value at an offset of a file. */
type Spend = (keys: readonly string[], offset: number) => void;

/**
 * Returns undefined for a plain file, and the reason for an encrypted one that cannot be read.
 * @throws LimitError with the file and line.
 */
export function parseSopsFile(
  path: string,
  bytes: Uint8Array,
  budget: Budget = sopsBudget(),
): SopsFile | string | undefined {
  const decoded = decodeText(bytes, path);
  if (!decoded.ok || !hasSopsMac(bytes)) {
    return undefined;
  }
  const text = decoded.value.replace(/\r\n?/g, '\n');
  if (/^\[sops\]$/m.test(text)) {
    return `${path} is encrypted in the INI format of SOPS, which Skep does not read; encrypt it with --input-type binary`;
  }
  const spend: Spend = (keys, offset) => {
    try {
      // All keys of a value are authenticated with it.
      budget.spend(keys.reduce((sum, key) => sum + key.length + 1, SOPS_VALUE_SIZE));
    } catch (error: unknown) {
      throw limitAt(path, lineAt(text, offset), errorMessage(error));
    }
  };
  const file = /^sops_mac=/m.test(text) ? parseDotenv(path, text, spend) : parseDocuments(path, text, spend);
  return (
    file ?? `${path} is encrypted with SOPS, but its structure is damaged; restore it, or encrypt it again`
  );
}

const limitAt = (path: string, line: number, message: string): LimitError =>
  new LimitError(`${path}, line ${String(line)}: ${message}`);

function parseDotenv(path: string, text: string, spend: Spend): SopsFile | undefined {
  for (const { index } of text.matchAll(/(?<=^|\n)[^#\n]/g)) {
    spend([], index);
  }
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  if (lines.some((line) => !line.includes('='))) {
    return undefined;
  }
  const entries = lines.map((line) => {
    const split = line.indexOf('=');
    return [line.slice(0, split), line.slice(split + 1).replaceAll('\\n', '\n')] as const;
  });
  const fields = new Map(entries);
  const ageKeys = entries.flatMap(([key, recipient]) => {
    const [, prefix] = /^(sops_age__list_\d+__map_)recipient$/.exec(key) ?? [];
    return prefix === undefined ? [] : { recipient, enc: fields.get(`${prefix}enc`) ?? '' };
  });
  return {
    path,
    format: 'dotenv',
    ageKeys,
    mac: fields.get('sops_mac') ?? '',
    lastModified: fields.get('sops_lastmodified') ?? '',
    isMacOnlyEncrypted: fields.get('sops_mac_only_encrypted') === 'true',
    values: entries.flatMap(([key, value]) => (key.startsWith('sops_') ? [] : { keys: [key], text: value })),
    document: '',
    isFlat: true,
  };
}

/** Returns the mapping of each document, or none if one is invalid. */
function parseRoots(path: string, text: string): YAMLMap[] {
  const exceeded = spendOnTokens(text, tokenBudget());
  if (exceeded !== undefined) {
    throw limitAt(path, exceeded.line, exceeded.message);
  }
  // The library's check for duplicate keys is quadratic.
  const documents = parseAllDocuments(text, { intAsBigInt: true, uniqueKeys: false, prettyErrors: false });
  const [problem] = documents.flatMap((document) => nodeProblems(document));
  if (problem?.message === TOO_DEEP) {
    throw limitAt(path, lineAt(text, problem.range[0]), TOO_DEEP);
  }
  const roots = documents.flatMap(({ contents, errors }) =>
    isMap(contents) && errors.length === 0 ? contents : [],
  );
  return problem === undefined && roots.length === documents.length ? roots : [];
}

function parseDocuments(path: string, text: string, spend: Spend): SopsFile | undefined {
  const roots = parseRoots(path, text);
  // SOPS writes no aliases.
  const metadata: unknown = roots[0]?.get('sops', true)?.toJSON();
  if (!isRecord(metadata)) {
    return undefined;
  }
  roots.forEach((root) => root.delete('sops'));
  const values: SopsValue[] = [];
  const trees = roots.map((root) => collect(root, [], { values, spend }));
  const isJson = text.trimStart().startsWith('{');
  const isBinary =
    isJson && !/\.json$/i.test(path) && values.map(({ keys }) => keys.join(':')).join() === 'data';
  const options = { lineWidth: 0, compat: 'yaml-1.1' } as const;
  return {
    path,
    format: isBinary ? 'binary' : isJson ? 'json' : 'yaml',
    ...readMetadata(metadata),
    values,
    document: isJson
      ? `${toJson(trees[0], '')}\n`
      : trees.map((tree) => stringify(tree, options)).join('---\n'),
    isFlat: !isBinary && roots.length === 1 && roots[0]?.items.every(({ value }) => isScalar(value)) === true,
  };
}

function readMetadata(
  metadata: Readonly<Record<string, unknown>>,
): Pick<SopsFile, 'ageKeys' | 'mac' | 'lastModified' | 'isMacOnlyEncrypted'> {
  const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');
  const age: unknown[] = Array.isArray(metadata['age']) ? metadata['age'] : [];
  return {
    ageKeys: age
      .filter(isRecord)
      .map((key) => ({ recipient: textOf(key['recipient']), enc: textOf(key['enc']) })),
    mac: textOf(metadata['mac']),
    lastModified: textOf(metadata['lastmodified']),
    isMacOnlyEncrypted: metadata['mac_only_encrypted'] === true,
  };
}

/** Adds the values of a node to `values`, and returns it as plain data. A Map keeps the order of numeric keys. */
function collect(
  node: unknown,
  keys: readonly string[],
  into: { readonly values: SopsValue[]; readonly spend: Spend },
): unknown {
  into.spend(keys, rangeOfNode(node)?.[0] ?? 0);
  if (isMap(node)) {
    return new Map(
      node.items.map(({ key, value }) => [String(key), collect(value, [...keys, String(key)], into)]),
    );
  }
  if (isSeq(node)) {
    // A comment in a list becomes an item.
    const items = node.items.filter(
      (item) => !isScalar(item) || parseSopsValue(String(item))?.type !== 'comment',
    );
    return items.map((item) => collect(item, keys, into));
  }
  if (!isScalar(node) || node.value === null) {
    return null;
  }
  into.values.push({ keys, text: macTextOf(node) });
  return node.value;
}

function macTextOf({ value }: Scalar): string {
  if (typeof value === 'boolean') {
    return value ? 'True' : 'False';
  }
  return typeof value === 'number'
    ? value.toLocaleString('en-US', { useGrouping: false, maximumSignificantDigits: 21 })
    : String(value);
}

function toJson(value: unknown, indent: string): string {
  const inner = `${indent}  `;
  const block = (open: string, items: readonly string[], close: string): string =>
    items.length === 0 ? open + close : `${open}\n${inner}${items.join(`,\n${inner}`)}\n${indent}${close}`;
  if (value instanceof Map) {
    const entries = [...(value as Map<string, unknown>)];
    return block(
      '{',
      entries.map(([key, each]) => `${JSON.stringify(key)}: ${toJson(each, inner)}`),
      '}',
    );
  }
  if (Array.isArray(value)) {
    return block(
      '[',
      value.map((each) => toJson(each, inner)),
      ']',
    );
  }
  return typeof value === 'bigint' ? String(value) : JSON.stringify(value);
}

const decode = (bytes: Uint8Array | undefined): string =>
  new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);

/** Returns a value as YAML and JSON write it. */
function literalOf(type: string | undefined, plain: string): string {
  if (type === 'bool') {
    return plain.toLowerCase();
  }
  // YAML forbids or folds these characters, even in quotes.
  const escape = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return type === 'int' || type === 'float'
    ? plain
    : JSON.stringify(plain).replace(/[\u007f-\u009f\u2028\u2029\ufeff]/g, escape);
}

const dotenvLine = (key: string | undefined, plain: string): string =>
  `${key ?? ''}=${plain.replaceAll('\n', '\\n')}`;

/** Returns the decrypted file. `plain` has the decrypted form of each of its values. */
export function renderSopsFile(
  { format, values, document }: SopsFile,
  plain: readonly Uint8Array[],
): Uint8Array {
  if (format === 'binary') {
    return plain[0] ?? new Uint8Array();
  }
  const byText = new Map(values.map(({ text }, index) => [text, plain[index]]));
  const text =
    format === 'dotenv'
      ? values.map(({ keys }, index) => `${dotenvLine(keys[0], decode(plain[index]))}\n`).join('')
      : document.replace(new RegExp(`("?)(${ENCRYPTED})\\1`, 'g'), (match, _quote, value: string) =>
          byText.has(value) ? literalOf(parseSopsValue(value)?.type, decode(byText.get(value))) : match,
        );
  return new TextEncoder().encode(text);
}

/** Returns the name of the variable that a value of a flat file sets. */
export const sopsVariableName = ({ keys: [key = ''] }: SopsValue): string =>
  key.trim().replace(/^export\s+/, '');

/** One variable of an encrypted env file. */
export interface SopsVariable {
  /** Its position in `values`. */
  readonly index: number;
  readonly isRaw: boolean;
}

/**
 * Returns the value that Compose would read from the decrypted env file. A value that Compose would interpolate is an
 * error, because a warning about it would quote it. The message contains no part of the value.
 */
export function renderSopsVariable(
  { path, format, values }: SopsFile,
  plain: readonly Uint8Array[],
  { index, isRaw }: SopsVariable,
): Result<string> {
  const text = decode(plain[index]);
  const value = present(values[index], 'the variable');
  if (format !== 'dotenv' || isRaw) {
    return ok(parseSopsValue(value.text)?.type === 'bool' ? text.toLowerCase() : text);
  }
  const reject = (problem: string): Result<never> =>
    fail(
      'invalid_argument',
      `${path}: the value of ${sopsVariableName(value)} ${problem}, or set format: raw for the file`,
    );
  if (text.includes('$') && !text.trimStart().startsWith("'")) {
    return reject('contains $, but encrypted values are not interpolated; put it in single quotes');
  }
  const file = parseEnvFile(dotenvLine('NAME', text), { file: path, valueOf: () => undefined });
  return file.problems.length === 0
    ? ok(file.values.get('NAME') ?? '')
    : reject('has unbalanced quotes; correct it');
}
