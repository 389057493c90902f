import { isDeepEqual, isRecord } from '@skep/kernel';

import type { ServiceSpec, TaskSpec } from './service.ts';

type SortKey = (item: unknown) => string;

const compare = (a: string, b: string): number => (a < b ? -1 : Number(a > b));

const byValue: SortKey = (item) => JSON.stringify(item);
const byField =
  (name: string): SortKey =>
  (item) =>
    isRecord(item) ? byValue(item[name] ?? '') : '';
const byPrefix =
  (separator: string): SortKey =>
  (item) =>
    String(item).split(separator, 1).join('');

/**
 * The lists whose order has no meaning. The sort is stable, so entries with the same key, such as two values of one
 * environment variable, keep their order. Not listed, because order matters: commands, arguments, hooks, DNS servers,
 * search domains and placement preferences.
 */
const UNORDERED: Readonly<Record<string, SortKey>> = {
  'task.container.env': byPrefix('='),
  'task.container.groups': byValue,
  'task.container.mounts': byField('target'),
  'task.container.imageMounts': byField('target'),
  'task.container.dns.options': byPrefix(':'),
  'task.container.secrets': byField('file'),
  'task.container.configs': byField('file'),
  'task.container.capabilityAdd': byValue,
  'task.container.capabilityDrop': byValue,
  'task.container.ulimits': byField('name'),
  'task.container.hostAccess.devices': byField('containerPath'),
  'task.container.hostAccess.deviceRules': byValue,
  'task.container.tuning.diskLimits': (item) => byField('path')(item) + byField('kind')(item),
  'task.resources.reservations.generic': byValue,
  'task.placement.constraints': byValue,
  'task.placement.platforms': byValue,
  'task.networks': byField('target'),
  'task.networks.aliases': byValue,
  'endpoint.ports': byValue,
};

/** Objects that mean the same when they are empty as when they are absent. Docker clients send both forms. */
const OPTIONAL_OBJECTS: ReadonlySet<string> = new Set([
  'labels',
  'endpoint',
  'task.placement',
  'task.resources',
  'task.resources.limits',
  'task.resources.reservations',
  'task.container.labels',
  'task.container.dns',
  'task.container.privileges',
  'task.container.sysctls',
]);

/** Values that mean the same as an absent field. */
const DEFAULTS: Readonly<Record<string, unknown>> = { 'endpoint.mode': 'vip', 'task.forceUpdate': 0 };

/** The first entry for a host name wins, so the order matters only if a name appears twice. */
function sortedHosts(hosts: readonly unknown[]): readonly unknown[] {
  const names = hosts.flatMap((entry) => String(entry).toLowerCase().trim().split(/\s+/).slice(1));
  if (new Set(names).size === names.length) {
    return hosts.toSorted((a, b) => compare(String(a), String(b)));
  }
  const namesOf = (entry: unknown): string =>
    String(entry)
      .toLowerCase()
      .trim()
      .replace(/^\S+\s*/, '');
  return names.length === hosts.length ? hosts.toSorted((a, b) => compare(namesOf(a), namesOf(b))) : hosts;
}

function canonicalList(list: readonly unknown[], path: string): readonly unknown[] | undefined {
  const items = list.map((item) => canonical(item, path));
  if (path === 'task.container.hosts') {
    return items.length === 0 ? undefined : sortedHosts(items);
  }
  const keyOf = UNORDERED[path];
  if (keyOf === undefined) {
    return items;
  }
  const keyed = items.map((item) => ({ item, key: keyOf(item) }));
  return items.length === 0 ? undefined : keyed.sort((a, b) => compare(a.key, b.key)).map(({ item }) => item);
}

function canonical(value: unknown, path: string): unknown {
  if (Array.isArray(value)) {
    return canonicalList(value, path);
  }
  if (!isRecord(value)) {
    return value === DEFAULTS[path] ? undefined : value;
  }
  const entries = Object.entries(value)
    .map(([key, item]) => [key, canonical(item, path === '' ? key : `${path}.${key}`)] as const)
    .filter(([, item]) => item !== undefined)
    .sort(([a], [b]) => compare(a, b));
  return entries.length === 0 && OPTIONAL_OBJECTS.has(path) ? undefined : Object.fromEntries(entries);
}

/** The form in which specs are compared. The stored spec stays as the client sent it. */
export function canonicalSpec(spec: ServiceSpec): ServiceSpec {
  return canonical(spec, '') as ServiceSpec;
}

export function canonicalTaskSpec(spec: TaskSpec): TaskSpec {
  return canonical(spec, 'task') as TaskSpec;
}

/** Whether two specs are semantically equal. */
export function isSameSpec(a: ServiceSpec, b: ServiceSpec): boolean {
  return isDeepEqual(a, b) || isDeepEqual(canonicalSpec(a), canonicalSpec(b));
}
