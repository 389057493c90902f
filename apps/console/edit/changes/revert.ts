import { isDeepEqual } from '@skep/kernel/deep-equal';
import { isRecord, ownValue } from '@skep/kernel/json';

import { mergeList, type MergedList } from './merge-list.ts';
import { identityOf } from './patch.ts';

export interface Change {
  readonly before: unknown;
  readonly after: unknown;
}

export interface RevertResult {
  readonly value: unknown;
  /** The fields that were not reverted because they changed again. */
  readonly kept: readonly string[];
}

/**
 * Reverts a change on a value that may have changed since. Only fields that still have the changed value are reverted.
 */
export function revertChange(change: Change, now: unknown): RevertResult {
  const kept: string[] = [];
  return { value: visit(change, { now, path: '' }, kept), kept };
}

interface Cursor {
  readonly now: unknown;
  readonly path: string;
}

function visit({ before, after }: Change, { now, path }: Cursor, kept: string[]): unknown {
  if (isDeepEqual(before, after) || isDeepEqual(before, now)) {
    return now;
  }
  if (isDeepEqual(after, now)) {
    return before;
  }
  if (isRecord(before) && isRecord(after) && isRecord(now)) {
    const keys = [...new Set([...Object.keys(now), ...Object.keys(before)])];
    return Object.fromEntries(
      keys.flatMap((key) => {
        const cursor = { now: ownValue(now, key), path: path === '' ? key : `${path}.${key}` };
        const value = visit({ before: ownValue(before, key), after: ownValue(after, key) }, cursor, kept);
        return value === undefined ? [] : [[key, value] as const];
      }),
    );
  }
  const merged = mergeNamed(before ?? [], after ?? [], now ?? []);
  if (merged === undefined || merged.hasConflict) {
    kept.push(path);
  }
  return merged === undefined ? now : merged.theirsFirst;
}

/** Merges lists of named entries, such as variables and ports. Returns `undefined` for other values. */
function mergeNamed(before: unknown, after: unknown, now: unknown): MergedList<unknown> | undefined {
  if (!Array.isArray(before) || !Array.isArray(after) || !Array.isArray(now)) {
    return undefined;
  }
  const all: readonly unknown[] = [before, after, now].flat();
  return all.every((item) => nameOf(item) !== undefined)
    ? mergeList<unknown>(after, now, before, (item) => nameOf(item) ?? '')
    : undefined;
}

function nameOf(item: unknown): string | undefined {
  return typeof item === 'string' ? /^([A-Za-z_]\w*)=/.exec(item)?.[1] : identityOf(item);
}
