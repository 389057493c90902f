import { isRecord } from '@skep/kernel';

/** The structure of a JSON value: the keys and types of a schema, without its limits and formats. */
export type Shape =
  | 'string'
  | 'number'
  | 'integer'
  | 'boolean'
  | 'undefined'
  | 'unknown'
  | { readonly oneOf: readonly unknown[] }
  | { readonly anyOf: readonly Shape[] }
  | { readonly items: Shape }
  | { readonly keys: Shape; readonly values: Shape }
  | ObjectShape;

interface ObjectShape {
  readonly fields: Readonly<Record<string, Shape>>;
  /** Whether other keys are a mismatch. Otherwise they are dropped. */
  readonly isStrict: boolean;
}

export const MISMATCH = Symbol('mismatch');

/** Returns what the schema of the shape would parse from `value`, with the keys in the same order, or `MISMATCH`. */
export function readShape(shape: Shape, value: unknown): unknown {
  if (typeof shape === 'string') {
    const matches =
      shape === 'integer' ? Number.isInteger(value) : shape === 'unknown' || typeof value === shape;
    return matches ? value : MISMATCH;
  }
  if ('oneOf' in shape) {
    return shape.oneOf.includes(value) ? value : MISMATCH;
  }
  if ('anyOf' in shape) {
    return shape.anyOf.reduce<unknown>(
      (result, member) => (result === MISMATCH ? readShape(member, value) : result),
      MISMATCH,
    );
  }
  if ('items' in shape) {
    const items = Array.isArray(value) ? value.map((item) => readShape(shape.items, item)) : [MISMATCH];
    return items.includes(MISMATCH) ? MISMATCH : items;
  }
  if (!isRecord(value)) {
    return MISMATCH;
  }
  if ('fields' in shape) {
    return readObject(shape, value);
  }
  const isValid = (key: string): boolean => key !== '__proto__' && readShape(shape.keys, key) !== MISMATCH;
  const entries = Object.entries(value).map(([key, item]) => [key, readShape(shape.values, item)] as const);
  return entries.every(([key, item]) => isValid(key) && item !== MISMATCH)
    ? Object.fromEntries(entries)
    : MISMATCH;
}

function readObject({ fields, isStrict }: ObjectShape, value: Readonly<Record<string, unknown>>): unknown {
  const result: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(fields)) {
    const item = readShape(field, value[name]);
    if (item === MISMATCH) {
      return MISMATCH;
    }
    if (item !== undefined) {
      result[name] = item;
    }
  }
  return isStrict && Object.keys(result).length < Object.keys(value).length ? MISMATCH : result;
}
