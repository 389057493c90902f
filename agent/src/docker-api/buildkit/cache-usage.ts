import { toTime, type PruneRequest, type UsageRecord } from '@skep/buildkit';
import { BUILD_CACHE_TYPES, matchesPattern, type Filters } from '@skep/docker-api';
import { SwarmError } from '@skep/kernel';

import type { BuildCacheRecord, CachePruneOptions } from '../../engine/api/build-api.ts';

const NS_PER_MS = 1e6;

/** Converts a build cache record for `docker buildx du`. */
export function toUsageRecord(record: BuildCacheRecord): UsageRecord {
  return {
    id: record.id,
    mutable: record.kind === 'mount',
    inUse: record.isInUse,
    size: record.sizeBytes,
    createdAt: toTime(record.createdAtMs),
    lastUsedAt: toTime(record.lastUsedAtMs),
    usageCount: record.usageCount,
    description: record.description,
    recordType: BUILD_CACHE_TYPES[record.kind],
    shared: record.isShared,
    parents: record.parent === undefined ? [] : [record.parent],
  };
}

type UsagePredicate = (record: UsageRecord) => boolean;

const FIELDS: Readonly<Record<string, (record: UsageRecord) => string>> = {
  id: ({ id }) => id,
  parents: ({ parents }) => parents.join(','),
  parent: ({ parents }) => parents.join(','),
  description: ({ description }) => description,
  type: ({ recordType }) => recordType,
  inuse: ({ inUse }) => String(inUse),
  shared: ({ shared }) => String(shared),
  private: ({ shared }) => String(!shared),
  mutable: ({ mutable }) => String(mutable),
  immutable: ({ mutable }) => String(!mutable),
};

/** Matches all terms of any filter, such as `type==regular,id~=abc`. @throws SwarmError for an unknown field. */
export function usageFilter(filters: readonly string[]): UsagePredicate {
  const alternatives = filters
    .filter((filter) => filter !== '')
    .map((filter) => (filter.match(/(?:"[^"]*"|[^,])+/g) ?? [filter]).map(parseTerm));
  return (record) =>
    alternatives.length === 0 ||
    alternatives.some((terms) => terms.every((matchesTerm) => matchesTerm(record)));
}

/** Whether a record matches the attribute filters of `POST /build/prune`. A filter without a value means true. */
export function matchesCacheFilters(record: BuildCacheRecord, filters: Filters): boolean {
  const usage = toUsageRecord(record);
  return ['parent', 'type', 'description', 'inuse', 'shared', 'private'].every((name) => {
    const values = filters.get(name);
    const actual = FIELDS[name]?.(usage) ?? '';
    return values === undefined || (values.join('') === '' ? actual === 'true' : values.includes(actual));
  });
}

function parseTerm(text: string): UsagePredicate {
  const [, name = '', operator, rawValue = ''] = /^\s*(\w+)\s*(?:(==|!=|~=|=)\s*(.*?))?\s*$/.exec(text) ?? [];
  const value = rawValue.replace(/^"(.*)"$/, '$1');
  const read = Object.hasOwn(FIELDS, name) ? FIELDS[name] : undefined;
  if (read === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `unknown filter "${text.slice(0, 100)}"; use one of ${Object.keys(FIELDS).join(', ')}`,
    );
  }
  switch (operator) {
    case undefined:
      return (record) => read(record) === 'true';
    case '!=':
      return (record) => read(record) !== value;
    case '~=':
      return (record) => matchesPattern(new Map([[name, [value]]]), name, [read(record)]);
    default:
      return (record) => read(record) === value;
  }
}

/** Selects the records that match `filters` and have been unused for at least `ageNs`. */
export function cacheFilter(
  filters: readonly string[],
  ageNs: string | number,
  nowMs: number,
): (record: BuildCacheRecord) => boolean {
  const matches = usageFilter(filters);
  const cutoffMs = Number(ageNs) > 0 ? nowMs - Number(ageNs) / NS_PER_MS : Infinity;
  return (record) => record.lastUsedAtMs <= cutoffMs && matches(toUsageRecord(record));
}

/** Converts a Prune request. The stricter of `maxUsedSpace` and `minFreeSpace` applies, and `reservedSpace` overrides both. */
export function pruneOptions(
  request: PruneRequest,
  nowMs: number,
  disk: { readonly cacheBytes: number; readonly freeBytes: number },
): CachePruneOptions {
  const maxUsedBytes = Number(request.maxUsedSpace);
  const minFreeBytes = Number(request.minFreeSpace);
  const limits = [
    ...(maxUsedBytes > 0 ? [maxUsedBytes] : []),
    ...(minFreeBytes > 0 ? [disk.cacheBytes + disk.freeBytes - minFreeBytes] : []),
  ];
  return {
    all: request.all,
    keepBytes: Math.max(0, Number(request.reservedSpace), limits.length === 0 ? 0 : Math.min(...limits)),
    isPrunable: cacheFilter(request.filter, request.keepDuration, nowMs),
  };
}
