import { readFileSync } from 'node:fs';

import { parseEnvFile, parseShortPort } from '@skep/compose';
import {
  SwarmError,
  decodeText,
  defined,
  errorMessage,
  ownValue,
  parseBytes,
  parseDurationMs,
  type Result,
} from '@skep/kernel';
import { hasUnterminatedQuote, splitWords } from '@skep/kernel/split-words';
import {
  PLAIN_LIMITS,
  parseBooleanOption,
  Mount,
  PortConfig,
  type ContainerSpec,
  type FileTarget,
  type NetworkAttachmentConfig,
  type ServiceMode,
} from '@skep/model';
import { BIND_RECURSIVE, bindRecursion } from '@skep/model/bind-recursive';
import { VARIABLE_TARGET_PREFIX, variableNameProblem } from '@skep/model/secret-variables';

import { note } from '../terminal/output.ts';

function throwInvalid(message: string): never {
  throw new SwarmError('invalid_argument', message);
}

function unwrapFlag<T>(flag: string, result: Result<T>): T {
  return result.ok ? result.value : throwInvalid(`${flag}: ${result.error.message}`);
}

export const parseBytesFlag = (flag: string, text: string | undefined): number | undefined =>
  text === undefined ? undefined : unwrapFlag(flag, parseBytes(text));
export const parseDurationNs = (flag: string, text: string | undefined): number | undefined =>
  text === undefined ? undefined : Math.round(unwrapFlag(flag, parseDurationMs(text)) * 1e6);

export const parseMilliseconds = (flag: string, text: string | undefined): number | undefined =>
  text === undefined ? undefined : unwrapFlag(flag, parseDurationMs(text));

/** Parses a non-negative number. */
export function parseNumber(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) {
    return undefined;
  }
  const value = Number(text);
  return text.trim() === '' || !Number.isFinite(value) || value < 0
    ? throwInvalid(`${flag}: "${text}" is not a non-negative number`)
    : value;
}

/** Parses a non-negative integer. */
export function parseCount(flag: string, text: string | undefined): number | undefined {
  const value = parseNumber(flag, text);
  return value === undefined || Number.isSafeInteger(value)
    ? value
    : throwInvalid(`${flag}: "${text ?? ''}" is not an integer`);
}

/** Splits `key=value` at the first `=`. Without one, the value is undefined. */
export function splitPair(text: string): readonly [key: string, value: string | undefined] {
  const split = text.indexOf('=');
  return split === -1 ? [text, undefined] : [text.slice(0, split), text.slice(split + 1)];
}

export function keyValues(items: readonly string[] | undefined): Record<string, string> {
  return Object.fromEntries(
    (items ?? []).map((item): [string, string] => {
      const [key, value = ''] = splitPair(item);
      return key === '' ? throwInvalid(`"${item}" has no key; expected key=value`) : [key, value];
    }),
  );
}

/** Splits at commas. As in CSV, a field in double quotes can contain commas, and `""` in it is one quote. */
function csvFields(text: string): string[] {
  return [...text.matchAll(/(?<=^|,)(?:"((?:[^"]|"")*)"(?=,|$)|[^,]*)/g)].map(
    ([field, quoted]) => quoted?.replaceAll('""', '"') ?? field,
  );
}

/** Every value of a key that can be repeated. */
function valuesOf(text: string, key: string): string[] {
  return csvFields(text)
    .map(splitPair)
    .filter(([name]) => name.toLowerCase() === key)
    .map(([, value = '']) => value);
}

/**
 * Parses the `key=value,key=value` syntax of --mount, --publish and --secret. Rejects keys that are not in `allowed`.
 */
function commaPairs(flag: string, text: string, allowed: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    csvFields(text).map((part): [string, string] => {
      const [key, value = 'true'] = splitPair(part);
      return allowed.includes(key.toLowerCase())
        ? [key.toLowerCase(), value]
        : throwInvalid(`${flag} "${text}": unknown key "${key}"; use ${allowed.join(', ')}`);
    }),
  );
}

const MOUNT_KEYS = [
  ...['type', 'source', 'src', 'target', 'dst', 'destination', 'readonly', 'ro', 'consistency'],
  ...['bind-propagation', 'bind-recursive', 'bind-nonrecursive', 'volume-nocopy', 'volume-subpath'],
  ...['volume-driver', 'volume-label', 'volume-opt', 'tmpfs-size', 'tmpfs-mode'],
];

/** Reports whether a boolean key of --mount is true. Rejects other values, so that a typo cannot make a mount writable. */
function isMountKeyTrue(text: string, pairs: Readonly<Record<string, string>>, key: string): boolean {
  const value = pairs[key] ?? '';
  if (/^(yes|on)$/i.test(value)) {
    return true;
  }
  if (/^(no|off|)$/i.test(value)) {
    return false;
  }
  return parseBooleanOption(value) ?? throwInvalid(`--mount "${text}": ${key} must be true or false`);
}

export function parseMountFlag(text: string): Mount {
  const pairs = commaPairs('--mount', text, MOUNT_KEYS);
  const target = pairs['target'] ?? pairs['dst'] ?? pairs['destination'];
  if (target === undefined) {
    return throwInvalid(`--mount "${text}": target is required, as in type=volume,source=data,target=/data`);
  }
  const source = pairs['source'] ?? pairs['src'];
  const type = pairs['type'] ?? 'volume';
  const mount = {
    type,
    target,
    ...(source === undefined ? {} : { source }),
    ...(isMountKeyTrue(text, pairs, 'readonly' in pairs ? 'readonly' : 'ro') ? { readOnly: true } : {}),
    ...(pairs['consistency'] === undefined ? {} : { consistency: pairs['consistency'] }),
    ...mountOptions(text, pairs),
  };
  const checked = Mount.safeParse(mount, PLAIN_LIMITS);
  if (!checked.success) {
    const [issue] = checked.error.issues;
    return throwInvalid(`--mount "${text}": ${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`);
  }
  return checked.data;
}

function mountOptions(text: string, pairs: Readonly<Record<string, string>>): Partial<Mount> {
  const recursive = BIND_RECURSIVE.find((word) => word === (pairs['bind-recursive'] ?? 'enabled'));
  if (recursive === undefined) {
    return throwInvalid(`--mount "${text}": bind-recursive must be one of ${BIND_RECURSIVE.join(', ')}`);
  }
  const bind = compact({
    propagation: pairs['bind-propagation'],
    ...bindRecursion(recursive),
    ...(isMountKeyTrue(text, pairs, 'bind-nonrecursive') ? { nonRecursive: true } : {}),
  });
  // Labels and options can be repeated, so read them from the text instead of `pairs`.
  const listed = (key: string): Record<string, string> | undefined => {
    const items = valuesOf(text, key);
    return items.length === 0 ? undefined : keyValues(items);
  };
  const options = listed('volume-opt');
  const driver = compact({ name: pairs['volume-driver'] ?? (options && 'local'), options });
  const volume = compact({
    noCopy: isMountKeyTrue(text, pairs, 'volume-nocopy') || undefined,
    subpath: pairs['volume-subpath'],
    labels: listed('volume-label'),
    driver,
  });
  const mode = pairs['tmpfs-mode'] === undefined ? undefined : Number.parseInt(pairs['tmpfs-mode'], 8);
  const tmpfs = compact({ sizeBytes: parseBytesFlag('--mount tmpfs-size', pairs['tmpfs-size']), mode });
  return (compact({ bind, volume, tmpfs }) as Partial<Mount> | undefined) ?? {};
}

const PORT_KEYS = ['published', 'target', 'protocol', 'mode', 'name'];

/** Parses --publish in its short (8080:80/udp) and long (published=8080,target=80,mode=host) form. */
export function parsePublishFlag(text: string): PortConfig[] {
  if (!text.includes('=')) {
    return unwrapFlag('--publish', parseShortPort(text));
  }
  const pairs = commaPairs('--publish', text, PORT_KEYS);
  const target = parseNumber('--publish target', pairs['target']);
  if (target === undefined) {
    return throwInvalid(`--publish "${text}": target is required`);
  }
  const published = parseNumber('--publish published', pairs['published']);
  const checked = PortConfig.safeParse(
    defined({
      name: pairs['name'],
      protocol: pairs['protocol'] ?? 'tcp',
      targetPort: target,
      publishMode: pairs['mode'] ?? 'ingress',
      publishedPort: published,
    }),
  );
  if (!checked.success) {
    const [issue] = checked.error.issues;
    return throwInvalid(`--publish "${text}": ${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`);
  }
  return [checked.data];
}

const FILE_KEYS = ['source', 'src', 'target', 'uid', 'gid', 'mode'];

/** Parses --secret and --config: a name, source=...,target=...,mode=0400, or a name followed by options. */
export function parseFileFlag(
  text: string,
  prefix: string,
): { readonly name: string; readonly file: FileTarget } {
  const flag = prefix === '' ? '--secret' : '--config';
  const keys = prefix === '' ? [...FILE_KEYS, 'type'] : FILE_KEYS;
  const pairs: Record<string, string> = text.includes('=')
    ? commaPairs(flag, /^[^=]*,/.test(text) ? `source=${text}` : text, keys)
    : { source: text };
  const name = pairs['source'] ?? pairs['src'];
  if (name === undefined || name === '') {
    return throwInvalid(`${flag} "${text}": source is required, as in source=name,target=file`);
  }
  const { mode = '444' } = pairs;
  return {
    name,
    file: {
      name: variableTarget(text, name, pairs) ?? pairs['target'] ?? `${prefix}${name}`,
      uid: pairs['uid'] ?? '0',
      gid: pairs['gid'] ?? '0',
      mode: /^[0-7]{1,5}$/.test(mode)
        ? Number.parseInt(mode, 8)
        : throwInvalid(`${flag} "${text}": mode "${mode}" must be octal, such as 0400`),
    },
  };
}

/** Returns the target of a secret with Podman's `type=env`, or undefined for a file. */
function variableTarget(
  text: string,
  name: string,
  pairs: Readonly<Record<string, string>>,
): string | undefined {
  const { type = 'mount', target = name } = pairs;
  if (type !== 'env') {
    return type === 'mount' ? undefined : throwInvalid(`--secret "${text}": type must be mount or env`);
  }
  const fileKey = ['uid', 'gid', 'mode'].find((key) => key in pairs);
  const problem =
    fileKey === undefined ? variableNameProblem(target) : `${fileKey} applies only to files; remove it`;
  return problem === undefined
    ? `${VARIABLE_TARGET_PREFIX}${target}`
    : throwInvalid(`--secret "${text}": ${problem}`);
}

/** Parses --network: a name, or name=...,alias=...,ip=..., where ip is the service's VIP. */
export function parseNetworkFlag(text: string): NetworkAttachmentConfig {
  if (!text.includes('=')) {
    return text === '' ? throwInvalid('--network requires a name') : { target: text };
  }
  const pairs = commaPairs('--network', text, ['name', 'alias', 'driver-opt', 'ip']);
  const aliases = valuesOf(text, 'alias');
  const driverOpts = valuesOf(text, 'driver-opt');
  return {
    target:
      pairs['name'] ?? throwInvalid(`--network "${text}": name is required, as in name=front,alias=web`),
    ...(aliases.length === 0 ? {} : { aliases }),
    ...(driverOpts.length === 0 ? {} : { driverOpts: keyValues(driverOpts) }),
    ...(pairs['ip'] === undefined ? {} : { ipv4Address: pairs['ip'] }),
  };
}

/** Parses --mode with --replicas and --max-concurrent. */
export function parseMode(
  mode: string | undefined,
  replicas: string | undefined,
  maxConcurrent?: string,
): ServiceMode {
  const count = parseCount('--replicas', replicas);
  const concurrency = parseCount('--max-concurrent', maxConcurrent);
  if (concurrency !== undefined && mode !== 'replicated-job') {
    throwInvalid('--max-concurrent can only be used with --mode replicated-job');
  }
  switch (mode ?? 'replicated') {
    case 'replicated':
      return { type: 'replicated', replicas: count ?? 1 };
    case 'replicated-job':
      return {
        type: 'replicated-job',
        maxConcurrent: concurrency ?? Math.max(1, count ?? 1),
        totalCompletions: count ?? concurrency ?? 1,
      };
    case 'global':
    case 'global-job':
      return count === undefined
        ? { type: mode as 'global' }
        : throwInvalid('--replicas can only be used with replicated services');
    default:
      return throwInvalid(`--mode "${mode ?? ''}": use replicated, global, replicated-job or global-job`);
  }
}

/** Environment from --env and --env-file; a bare name takes its value from the caller's environment. */
export function parseEnvironment(
  env: readonly string[] | undefined,
  files: readonly string[] | undefined,
): string[] {
  const merged = new Map<string, string>();
  for (const file of files ?? []) {
    for (const [key, value] of readEnvFile(file)) {
      merged.set(key, value);
    }
  }
  for (const item of env ?? []) {
    const [key, explicit] = splitPair(item);
    const value = explicit ?? ownValue(process.env, key);
    if (key === '') {
      throwInvalid(`--env "${item}" has no name; expected name=value`);
    }
    if (value !== undefined) {
      merged.set(key, value);
    }
  }
  return [...merged].map(([key, value]) => `${key}=${value}`);
}

/** Values are literal, as with Docker's `--env-file`, so a `$` in a password needs no escape. */
function readEnvFile(file: string): ReadonlyMap<string, string> {
  const { values, problems } = parseEnvFile(readText('--env-file', file), {
    file,
    isLiteral: true,
    valueOf: (name) => ownValue(process.env, name),
  });
  problems.forEach(({ line, message }) => note(`${file}:${String(line)}: warning: ${message}`));
  return values;
}

function readText(flag: string, file: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    return throwInvalid(`${flag}: cannot read "${file}": ${errorMessage(error)}`);
  }
  return unwrapFlag(flag, decodeText(bytes, file));
}

/** Converts `name:ip` to a line of /etc/hosts. */
export function hostLine(text: string): string {
  const split = text.indexOf(':');
  return split <= 0 || split === text.length - 1
    ? throwInvalid(`host "${text}" must be name:ip`)
    : `${text.slice(split + 1)} ${text.slice(0, split)}`;
}

/** Parses `nofile=1024:2048` into a soft and a hard limit. */
export function parseUlimit(text: string): NonNullable<ContainerSpec['ulimits']>[number] {
  const match = /^([a-z]+)=(-?\d+)(?::(-?\d+))?$/.exec(text);
  return match === null
    ? throwInvalid(`--ulimit "${text}" must be name=soft[:hard], such as nofile=1024:2048`)
    : { name: match[1] ?? '', soft: Number(match[2]), hard: Number(match[3] ?? match[2]) };
}

/** Splits a command line into words, as a Compose file does. */
export function parseCommand(text: string): string[] {
  return hasUnterminatedQuote(text) ? throwInvalid(`"${text}": unterminated quote`) : splitWords(text);
}

/** Drops undefined properties. Returns undefined if none remain. */
export function compact<T extends object>(value: T): T | undefined {
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  return entries.length === 0 ? undefined : (Object.fromEntries(entries) as T);
}

export function parseNanoCpus(flag: string, text: string | undefined): number | undefined {
  const cpus = parseNumber(flag, text);
  return cpus === undefined ? undefined : Math.round(cpus * 1e9);
}
