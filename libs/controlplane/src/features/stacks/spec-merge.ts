import { isDeepStrictEqual } from 'node:util';

import { isRecord } from '@skep/kernel';
import { STACK_IMAGE_LABEL, STACK_LABEL, type ServiceSpec } from '@skep/model';

/** The specs that a Compose file yields before and after an edit. */
interface TextEdit {
  readonly opened: ServiceSpec;
  readonly written: ServiceSpec;
}

/**
 * Applies an edit of a service's Compose file as a three-way merge. Fields that the file omits and concurrent changes
 * are preserved. The result is not validated.
 */
export function mergeTextEdit(current: ServiceSpec, { opened, written }: TextEdit): unknown {
  const isInStack = current.labels?.[STACK_LABEL] !== undefined;
  const [before, after] = isInStack ? [opened, written] : [opened, written].map(withoutStackLabels);
  return merge('', { current, before, after });
}

/** Removes the stack labels, which the parser adds to every object. */
function withoutStackLabels(spec: ServiceSpec): unknown {
  return JSON.parse(JSON.stringify(spec), (key, value: unknown) =>
    key === STACK_LABEL || key === STACK_IMAGE_LABEL ? undefined : value,
  );
}

interface Versions<T> {
  readonly current: T;
  readonly before: T;
  readonly after: T;
}

type Fields = Readonly<Record<string, unknown>>;

/** Applies the difference between `before` and `after` to `current`. `field` is the name of the merged field. */
function merge(field: string, { current, before, after }: Versions<unknown>): unknown {
  if (isDeepStrictEqual(before, after)) {
    return current;
  }
  if (current === undefined) {
    return after;
  }
  const given = [current, before, after].filter((version) => version !== undefined);
  if (given.every(isRecord)) {
    const merged = mergeFields({ current, before: before ?? {}, after: after ?? {} } as Versions<Fields>);
    return after === undefined && Object.keys(merged).length === 0 ? undefined : merged;
  }
  if (given.every((version) => Array.isArray(version))) {
    const lists = { current, before: before ?? [], after: after ?? [] } as Versions<readonly unknown[]>;
    const merged = mergeEntries(field, lists);
    return merged === undefined || (after === undefined && merged.length === 0) ? after : merged;
  }
  return after;
}

function mergeFields({ current, before, after }: Versions<Fields>): Fields {
  const at = (fields: Fields, key: string): unknown => (Object.hasOwn(fields, key) ? fields[key] : undefined);
  const keys = new Set([current, before, after].flatMap((fields) => Object.keys(fields)));
  return Object.fromEntries(
    [...keys].flatMap((key) => {
      const value = merge(key, { current: at(current, key), before: at(before, key), after: at(after, key) });
      return value === undefined ? [] : [[key, value] as const];
    }),
  );
}

/** Returns undefined for a list that must be replaced as a unit. */
function mergeEntries(field: string, lists: Versions<readonly unknown[]>): readonly unknown[] | undefined {
  const current = byName(field, lists.current);
  const before = byName(field, lists.before);
  const after = byName(field, lists.after);
  if (current === undefined || before === undefined || after === undefined) {
    return undefined;
  }
  const edited = [...after].flatMap(([name, entry]) => {
    const versions = { current: current.get(name), before: before.get(name), after: entry };
    // An entry that others removed stays removed, unless the edit changed it.
    const isRemoved = versions.current === undefined && isDeepStrictEqual(versions.before, entry);
    return isRemoved ? [] : [merge('', versions)];
  });
  const others = [...current].filter(([name]) => !before.has(name) && !after.has(name));
  return [...edited, ...others.map(([, entry]) => entry)];
}

/** Returns undefined if an entry has no key, or two have the same key. */
function byName(field: string, list: readonly unknown[]): ReadonlyMap<string, unknown> | undefined {
  const named = new Map(list.map((entry) => [nameOf(field, entry), entry] as const));
  return named.has(undefined) || named.size < list.length
    ? undefined
    : (named as ReadonlyMap<string, unknown>);
}

/** The keys of the lists that are merged entry by entry. */
const NAMES: Readonly<Record<string, (entry: Fields) => readonly unknown[]>> = {
  mounts: ({ target }) => [target],
  networks: ({ target }) => [target],
  secrets: ({ secretName }) => [secretName],
  configs: ({ configName }) => [configName],
  ports: ({ targetPort, publishedPort = 0, protocol, hostIp }) => [
    targetPort,
    publishedPort,
    protocol,
    hostIp,
  ],
};

function nameOf(field: string, entry: unknown): string | undefined {
  if (typeof entry === 'string') {
    return field === 'env' ? entry.replace(/=.*$/s, '') : undefined;
  }
  const namesOf = Object.hasOwn(NAMES, field) ? NAMES[field] : undefined;
  return namesOf === undefined ? undefined : JSON.stringify(namesOf(entry as Fields));
}
