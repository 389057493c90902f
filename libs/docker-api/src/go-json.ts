import type { z } from 'zod';

import { toNumber } from './exact-json.ts';

/** The relevant fields of `schema.def` (zod 4). zod's own types for them differ per schema class. */
interface SchemaDef {
  readonly type: string;
  readonly shape?: Readonly<Record<string, z.ZodType>>;
  readonly innerType?: z.ZodType;
  readonly element?: z.ZodType;
  readonly valueType?: z.ZodType;
  readonly options?: readonly z.ZodType[];
  readonly in?: z.ZodType;
}

/** The kinds of Go values, each with its own zero value. */
type Kind = 'array' | 'record' | 'object' | 'number' | 'boolean' | 'string';

/** Arrays come first: where a list is allowed, an empty string is a list of one instead of a zero value. */
const KINDS: readonly Kind[] = ['array', 'record', 'object', 'number', 'boolean', 'string'];

/** Property names of an object schema by their lower-case form. */
const namesBySchema = new WeakMap<object, ReadonlyMap<string, string>>();

/** The fields whose zero value differs from absence. */
const pointers = new WeakSet<z.ZodType>();

/**
 * Marks a field that is a pointer in Docker's Go types (`*uint64`, `*bool`), or a slice where nil and empty differ. Its
 * zero value is preserved, and only null means absent.
 */
export function pointer<S extends z.ZodType>(schema: S): z.ZodOptional<S> {
  const field = schema.optional();
  pointers.add(field);
  return field;
}

function defOf(schema: z.ZodType): SchemaDef {
  return schema.def;
}

function namesOf(shape: Readonly<Record<string, z.ZodType>>): ReadonlyMap<string, string> {
  const cached = namesBySchema.get(shape);
  if (cached !== undefined) {
    return cached;
  }
  const names = new Map(Object.keys(shape).map((name) => [name.toLowerCase(), name]));
  namesBySchema.set(shape, names);
  return names;
}

/**
 * Normalizes JSON as Go's `encoding/json` would decode it into the type that `schema` describes. Property names are
 * case-insensitive (docker-py sends `replicated`). Null and zero values (0, false, an empty string, list or map) become
 * absent, except in a {@link pointer} field. In lists and maps, null becomes the element's zero value, if it has one.
 */
export function readAsGo(schema: z.ZodType | undefined, value: unknown): unknown {
  if (value === null) {
    return schema === undefined ? null : zeroOf(schema);
  }
  if (Array.isArray(value)) {
    const element = schema === undefined ? undefined : unwrap(schema, 'array')?.element;
    return value.map((item) => readAsGo(element, item));
  }
  if (typeof value !== 'object' || value instanceof Uint8Array) {
    return typeof value === 'bigint' && !takesBigint(schema) ? toNumber(value) : value;
  }
  const def = schema === undefined ? undefined : (unwrap(schema, 'object') ?? unwrap(schema, 'record'));
  if (def?.type === 'record') {
    const entries = Object.entries(value).filter(([, item]) => item !== undefined);
    return Object.fromEntries(entries.map(([key, item]) => [key, readAsGo(def.valueType, item)]));
  }
  return readObject(def?.shape ?? {}, value);
}

function takesBigint(schema: z.ZodType | undefined): boolean {
  return schema !== undefined && unwrap(schema, 'bigint') !== undefined;
}

function readObject(shape: Readonly<Record<string, z.ZodType>>, value: object): object {
  const names = namesOf(shape);
  const result: Record<string, unknown> = {};
  for (const [key, item] of Object.entries(value)) {
    const name = Object.hasOwn(shape, key) ? key : (names.get(key.toLowerCase()) ?? key);
    const field = Object.hasOwn(shape, name) ? shape[name] : undefined;
    const isExact = name === key;
    if (!isAbsent(field, item) && (isExact || !Object.hasOwn(value, name))) {
      // defineProperty keeps a key such as __proto__ an ordinary property.
      Object.defineProperty(result, name, {
        value: readAsGo(field, item),
        enumerable: true,
        writable: true,
        configurable: true,
      });
    }
  }
  return result;
}

function isAbsent(field: z.ZodType | undefined, value: unknown): boolean {
  if (value === null || value === undefined) {
    return true;
  }
  return field !== undefined && !pointers.has(field) && isZero(kindOf(field), value);
}

/** Objects have no zero value here: Docker's types use pointers wherever an empty struct differs from none. */
function isZero(kind: Kind | undefined, value: unknown): boolean {
  switch (kind) {
    case 'string':
      return value === '';
    case 'number':
      return value === 0;
    case 'boolean':
      return value === false;
    case 'array':
      return Array.isArray(value) && value.length === 0;
    case 'record':
      return typeof value === 'object' && !Array.isArray(value) && Object.keys(value ?? {}).length === 0;
    case 'object':
    case undefined:
      return false;
  }
}

/** Returns the value of null as a body, list item or map value. It stays null if the schema accepts that. */
function zeroOf(schema: z.ZodType): unknown {
  if (schema.safeParse(null).success) {
    return null;
  }
  switch (kindOf(schema)) {
    case 'string':
      return '';
    case 'number':
      return 0;
    case 'boolean':
      return false;
    case 'array':
      return [];
    case 'record':
    case 'object':
      return {};
    case undefined:
      return null;
  }
}

function kindOf(schema: z.ZodType): Kind | undefined {
  return KINDS.find((kind) => unwrap(schema, kind) !== undefined);
}

/** Finds the schema of the given kind inside optional, nullable, pipe and union wrappers. */
function unwrap(schema: z.ZodType, kind: Kind | 'bigint'): SchemaDef | undefined {
  const def = defOf(schema);
  if (def.type === kind || (def.type === 'enum' && kind === 'string')) {
    return def;
  }
  const inner = [def.innerType, def.in, ...(def.options ?? [])];
  for (const candidate of inner) {
    const found = candidate === undefined ? undefined : unwrap(candidate, kind);
    if (found !== undefined) {
      return found;
    }
  }
  return undefined;
}
