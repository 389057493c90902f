import { SwarmError, type FieldError } from '@skep/kernel';
import { PLAIN_LIMITS } from '@skep/model';
import type { z } from 'zod';

import { readAsGo } from './go-json.ts';

/**
 * Checks the JSON of a request body against `schema`; properties that the schema does not name are ignored, as
 * Docker does.
 * @throws SwarmError `invalid_argument` that names each bad field.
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

/** Without the properties that are undefined, at any depth; null and byte arrays stay as they are. */
export function compact<T>(value: T): T {
  return dropUndefined(value) as T;
}

/**
 * What has nothing to drop is answered as it is: the parts of an object were compacted before the whole is. So are maps
 * whose keys people choose, `__proto__` among them.
 */
function dropUndefined(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) {
    return value;
  }
  if (Array.isArray(value)) {
    const items: unknown[] = value.map(dropUndefined);
    return items.every((item, at) => item === value[at]) ? value : items;
  }
  const all = value as Readonly<Record<string, unknown>>;
  const kept: Record<string, unknown> = {};
  let isWhole = true;
  for (const key of Object.keys(all)) {
    const item = dropUndefined(all[key]);
    isWhole &&= item === all[key] && item !== undefined;
    if (item !== undefined) {
      kept[key] = item;
    }
  }
  return isWhole ? value : kept;
}

/** `value`, or undefined for what Go leaves out by `omitempty`: empty text, 0, false, an empty list or map. */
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
