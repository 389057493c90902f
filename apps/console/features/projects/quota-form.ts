import { parseBytes, parseDurationMs } from '@skep/kernel/units';
import type { ProjectQuota } from '@skep/model';

type Kind = 'cpus' | 'bytes' | 'count' | 'duration' | 'list' | 'keys';
type Value = number | readonly string[];

/** In the order of the form. */
export const FIELD_NAMES = [
  'cpus',
  'memory',
  'tasks',
  'ports',
  'defaultCpus',
  'defaultMemory',
  'portRanges',
  'domainSuffixes',
  'constraints',
  'registries',
  'builds',
  'buildTimeout',
  'buildCpus',
  'buildMemory',
  'signingKeys',
] as const;
export type QuotaField = (typeof FIELD_NAMES)[number];

/** The fields of a quota: the kind of value, the path, and an example. */
export const QUOTA_FIELDS = {
  cpus: ['cpus', ['nanoCpus'], '8'],
  memory: ['bytes', ['memoryBytes'], '16g'],
  tasks: ['count', ['tasks'], '40'],
  ports: ['count', ['publishedPorts'], '5'],
  defaultCpus: ['cpus', ['defaultLimits', 'nanoCpus'], '0.5'],
  defaultMemory: ['bytes', ['defaultLimits', 'memoryBytes'], '512m'],
  portRanges: ['list', ['portRanges'], '8000-8099, 53/udp'],
  domainSuffixes: ['list', ['domainSuffixes'], 'staging.example.com'],
  constraints: ['list', ['nodeConstraints'], 'node.labels.env==dev'],
  registries: ['list', ['registries'], 'ghcr.io, local'],
  builds: ['count', ['builds', 'concurrent'], '2'],
  buildTimeout: ['duration', ['builds', 'timeoutMs'], '20m'],
  buildCpus: ['cpus', ['builds', 'nanoCpus'], '2'],
  buildMemory: ['bytes', ['builds', 'memoryBytes'], '4g'],
  signingKeys: ['keys', ['signingKeys'], '-----BEGIN PUBLIC KEY-----'],
} as const satisfies Record<QuotaField, readonly [Kind, readonly [keyof ProjectQuota, string?], string]>;

/** The texts of the fields that the user has changed. The others keep their exact values. */
export type QuotaEdits = Partial<Record<QuotaField, string>>;

export function valueOf(quota: ProjectQuota, field: QuotaField): Value | undefined {
  const [, path] = QUOTA_FIELDS[field];
  if (path.length === 1) {
    return quota[path[0]];
  }
  const group: ProjectQuota['builds'] = quota[path[0]];
  return group?.[path[1]];
}

const UNITS = {
  cpus: { '': 1e9 },
  count: {},
  bytes: { g: 2 ** 30, m: 2 ** 20 },
  duration: { h: 3_600_000, m: 60_000, s: 1000 },
} as const;

export function textOf(quota: ProjectQuota, field: QuotaField): string {
  const [kind] = QUOTA_FIELDS[field];
  const value = valueOf(quota, field);
  if (typeof value !== 'number' || kind === 'list' || kind === 'keys') {
    return typeof value === 'object' ? value.join(kind === 'keys' ? '\n' : ', ') : '';
  }
  const [unit, size] = Object.entries<number>(UNITS[kind]).find(
    ([name, each]) => name === '' || value % each === 0,
  ) ?? [kind === 'duration' ? 'ms' : '', 1];
  return `${String(value / size)}${unit}`;
}

/** Returns undefined for an empty text, and NaN for an invalid amount. */
export function parseField(field: QuotaField, input: string): Value | undefined {
  const [kind] = QUOTA_FIELDS[field];
  const text = input.trim();
  if (text === '') {
    return undefined;
  }
  if (kind === 'list' || kind === 'keys') {
    const items = text.split(kind === 'list' ? ',' : /(?=-----BEGIN )/);
    return items.map((item) => item.trim()).filter((item) => item !== '');
  }
  if (kind === 'count') {
    return /^\d{1,9}$/.test(text) ? Number(text) : NaN;
  }
  const decimal = text.replace(',', '.');
  if (kind === 'cpus') {
    return /^\d{1,6}(?:\.\d+)?$/.test(decimal) ? Math.round(Number(decimal) * 1e9) : NaN;
  }
  const parsed = (kind === 'bytes' ? parseBytes : parseDurationMs)(decimal);
  return parsed.ok ? Math.round(parsed.value) : NaN;
}

function withoutEmpty(fields: object): object | undefined {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

export function withEdits(quota: ProjectQuota, edits: QuotaEdits): ProjectQuota {
  return FIELD_NAMES.reduce<ProjectQuota>((result, field) => {
    const [, path] = QUOTA_FIELDS[field];
    const text = edits[field];
    const value = text === undefined ? valueOf(result, field) : parseField(field, text);
    const next = path.length === 1 ? value : withoutEmpty({ ...result[path[0]], [path[1]]: value });
    return withoutEmpty({ ...result, [path[0]]: next }) ?? {};
  }, quota);
}
