import { SwarmError, type FieldError } from '@skep/kernel';
import { PLAIN_LIMITS } from '@skep/model';
import type { z } from 'zod';

import { readAsGo } from './go-json.ts';

/**
 * Validates a request body against `schema`. Unknown properties are ignored, as in Docker.
 * @throws SwarmError `invalid_argument` that names each invalid field.
 */
export function parseBody<S extends z.ZodType>(schema: S, json: unknown): z.infer<S> {
  const result = schema.safeParse(readAsGo(schema, json), PLAIN_LIMITS);
  if (result.success) {
    return result.data;
  }
  const fields: FieldError[] = result.error.issues.map((issue) => ({
    path: issue.path.map(String).join('.'),
    code: issue.code,
    message: issue.message,
  }));
  const text = fields.map(({ path, message }) => (path === '' ? message : `${path}: ${message}`)).join('; ');
  throw new SwarmError('invalid_argument', `invalid request body: ${text}`, { fields });
}

/** Removes undefined properties at any depth. Null and byte arrays are preserved. */
export function compact<T>(value: T): T {
  return dropUndefined(value) as T;
}

/**
 * Returns the same object if nothing changes. That avoids copying parts that are already compact, and preserves maps
 * with user-defined keys such as `__proto__`.
 */
function dropUndefined(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) {
    return value;
  }
  if (Array.isArray(value)) {
    const items: unknown[] = value.map(dropUndefined);
    return items.every((item, at) => item === value[at]) ? value : items;
  }
  const record = value as Readonly<Record<string, unknown>>;
  const result: Record<string, unknown> = {};
  let isUnchanged = true;
  for (const key of Object.keys(record)) {
    const item = dropUndefined(record[key]);
    isUnchanged &&= item === record[key] && item !== undefined;
    if (item !== undefined) {
      result[key] = item;
    }
  }
  return isUnchanged ? value : result;
}

/** Returns undefined for a value that Go's `omitempty` omits: an empty string, 0, false, or an empty list or map. */
export function orOmit<T>(value: T): Exclude<T, ''> | undefined {
  const isEmpty =
    value === '' ||
    value === 0 ||
    value === false ||
    value === null ||
    (Array.isArray(value) && value.length === 0) ||
    (typeof value === 'object' && Object.keys(value).length === 0);
  return isEmpty ? undefined : (value as Exclude<T, ''>);
}
