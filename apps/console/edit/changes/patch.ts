import { isDeepEqual } from '@skep/kernel/deep-equal';
import { isRecord, ownValue } from '@skep/kernel/json';
import { FILE_DIGEST_LABEL, STACK_IMAGE_LABEL } from '@skep/model/stack-label';

/** A JSON merge patch (RFC 7396): listed fields change, `null` removes a field, and the rest is kept. */
export type Patch = Readonly<Record<string, unknown>>;

/** Returns the minimal patch from `base` to `desired`, so that only the user's changes are sent. */
export function diffPatch(base: Patch, desired: Patch): Patch {
  const patch: Record<string, unknown> = {};
  for (const key of new Set([...Object.keys(base), ...Object.keys(desired)])) {
    const before = ownValue(base, key);
    const after = ownValue(desired, key);
    if (after === undefined) {
      if (before !== undefined) {
        patch[key] = null;
      }
    } else if (isRecord(before) && isRecord(after)) {
      const inner = diffPatch(before, after);
      if (Object.keys(inner).length > 0) {
        patch[key] = inner;
      }
    } else if (!isDeepEqual(before, after)) {
      patch[key] = after;
    }
  }
  return patch;
}

/** The fields that identify a list entry, in order of precedence. */
const IDENTITY_FIELDS = ['secretId', 'configId', 'targetPort', 'target'] as const;

export function identityOf(item: unknown): string | undefined {
  if (!isRecord(item)) {
    return undefined;
  }
  const key = IDENTITY_FIELDS.find((each) => item[each] !== undefined);
  return key === undefined ? undefined : JSON.stringify([key, item[key], item['protocol'], item['hostIp']]);
}

/** The optional fields of list entries that the form covers. If an entry lacks one, the user has cleared it. */
const CLEARABLE: ReadonlySet<string> = new Set([
  'readOnly',
  'source',
  'volume',
  'bind',
  'tmpfs',
  'aliases',
  'publishedPort',
]);

/** Replaces a list. An entry that already existed keeps the fields that the form does not cover. */
function mergeList(before: readonly unknown[], after: readonly unknown[]): readonly unknown[] {
  const existing = new Map(before.map((item) => [identityOf(item), item]));
  return after.map((item) => {
    const identity = identityOf(item);
    const old = identity === undefined ? undefined : existing.get(identity);
    const kept = Object.entries(isRecord(old) ? old : {}).filter(([key]) => !CLEARABLE.has(key));
    return isRecord(item) ? { ...Object.fromEntries(kept), ...item } : item;
  });
}

export function applyPatch(target: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) {
    return Array.isArray(target) && Array.isArray(patch) ? mergeList(target, patch) : patch;
  }
  const result: Record<string, unknown> = isRecord(target) ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) {
      Reflect.deleteProperty(result, key);
    } else {
      result[key] = applyPatch(result[key], value);
    }
  }
  return result;
}

/** A field that differs between two versions. An absent value means that the field was unset. */
export interface SpecChange {
  readonly path: string;
  readonly before?: unknown;
  readonly after?: unknown;
}

/** A deployment of a stack sets these labels, and they only repeat its other changes. */
export const DERIVED_PATHS = new Set([`labels.${FILE_DIGEST_LABEL}`, `labels.${STACK_IMAGE_LABEL}`]);

/** Returns the fields that differ between two specs, in spec order. A list counts as one field. */
export function specChanges(before: unknown, after: unknown, path = ''): readonly SpecChange[] {
  if (DERIVED_PATHS.has(path) || isDeepEqual(before, after)) {
    return [];
  }
  if (!isRecord(before) || !isRecord(after)) {
    return [
      {
        path,
        ...(before === undefined ? {} : { before }),
        ...(after === undefined ? {} : { after }),
      },
    ];
  }
  return [...new Set([...Object.keys(before), ...Object.keys(after)])].flatMap((key) =>
    specChanges(ownValue(before, key), ownValue(after, key), path === '' ? key : `${path}.${key}`),
  );
}
