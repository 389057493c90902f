import { SwarmError, isDeepEqual, isRecord } from '@skep/kernel';
import { z } from 'zod';

/**
 * Fields that had another name in a released version. The schemas have the standard names. The released names are
 * undocumented aliases: requests may use either name, and responses contain both.
 */
export interface Renamed<Name extends string> {
  readonly releasedName: Name;
}

/** Returns a copy of a field's schema that records the name under which the field was released. */
export function renamedFrom<const Name extends string, S extends z.ZodType>(
  releasedName: Name,
  schema: S,
): S & Renamed<Name> {
  return Object.assign(schema.clone(), { releasedName });
}

/** Returns the released name of a field, or undefined if the field was never renamed. */
export function releasedNameOf(field: z.core.$ZodType): string | undefined {
  if ('releasedName' in field) {
    return String(field.releasedName);
  }
  return field instanceof z.ZodNullable ? releasedNameOf(field.unwrap()) : undefined;
}

/** A field that was renamed or that contains renamed fields. Arrays and unions add no level. */
export interface Field {
  readonly name: string;
  readonly releasedName: string;
  readonly children: readonly Field[];
}

const FIELDS = new WeakMap<z.core.$ZodType, readonly Field[]>();

export function fieldsOf(schema: z.core.$ZodType): readonly Field[] {
  const fields = FIELDS.get(schema) ?? findFields(schema);
  FIELDS.set(schema, fields);
  return fields;
}

function findFields(schema: z.core.$ZodType): readonly Field[] {
  if (schema instanceof z.ZodObject) {
    return Object.entries<z.ZodType>(schema.shape)
      .map(([name, field]) => ({
        name,
        releasedName: releasedNameOf(field) ?? name,
        children: fieldsOf(field),
      }))
      .filter(({ name, releasedName, children }) => name !== releasedName || children.length > 0);
  }
  if (schema instanceof z.ZodUnion) {
    return schema.options.flatMap(fieldsOf);
  }
  const hasInner =
    schema instanceof z.ZodArray || schema instanceof z.ZodOptional || schema instanceof z.ZodNullable;
  return hasInner ? fieldsOf(schema.unwrap()) : [];
}

type Naming = 'standard' | 'released' | 'both';

/** Accepts either name of each field. If a value has both, the standard one wins. */
export function rename(fields: readonly Field[], value: unknown, naming: Naming): unknown {
  if (fields.length === 0) {
    return value;
  }
  if (Array.isArray(value)) {
    // No schema nests arrays directly, and a request may nest them without limit.
    return value.map((item: unknown) => (isRecord(item) ? rename(fields, item, naming) : item));
  }
  if (!isRecord(value)) {
    return value;
  }
  const entries = Object.entries(value).flatMap(([key, item]): [string, unknown][] => {
    const field = fields.find(({ name, releasedName }) => key === name || key === releasedName);
    if (field === undefined) {
      return [[key, item]];
    }
    const { name, releasedName, children } = field;
    if (name === releasedName) {
      return [[name, rename(children, item, naming)]];
    }
    if (key === releasedName && name in value) {
      return [];
    }
    const under = (as: string, inner: Naming): [string, unknown] => [as, rename(children, item, inner)];
    return [
      ...(naming === 'released' ? [] : [under(name, 'standard')]),
      ...(naming === 'standard' ? [] : [under(releasedName, 'released')]),
    ];
  });
  return Object.fromEntries(entries);
}

/** Returns the value with the names of the schema. */
export function withStandardNames(schema: z.ZodType, value: unknown): unknown {
  return rename(fieldsOf(schema), value, 'standard');
}

/** Returns the value with the names that managers before 0.3.0 understand. */
export function withReleasedNames(schema: z.ZodType, value: unknown): unknown {
  return rename(fieldsOf(schema), value, 'released');
}

/** Returns the value with each renamed field under both of its names. */
export function withBothNames(schema: z.ZodType, value: unknown): unknown {
  return rename(fieldsOf(schema), value, 'both');
}

/**
 * Returns a request body with the names of the schema.
 *
 * A client that reads an object, edits it and sends it back includes both names of a field, but has edited only one.
 * The edited one wins: it is the one that differs from the stored object.
 * @param readStored returns the object that the request replaces, with standard names
 * @throws SwarmError `invalid_argument` if the two names have different values and neither is the stored value.
 */
export function toStandardRequest(schema: z.ZodType, body: unknown, readStored: () => unknown): unknown {
  return resolve(fieldsOf(schema), body, { readStored, prefix: '' });
}

interface Scope {
  readonly readStored: () => unknown;
  /** The path of the object in the body, such as `destination.` */
  readonly prefix: string;
}

function resolve(fields: readonly Field[], value: unknown, { readStored, prefix }: Scope): unknown {
  if (fields.length === 0 || !isRecord(value)) {
    return value;
  }
  const result = new Map(Object.entries(value));
  for (const { name, releasedName, children } of fields) {
    const scope: Scope = {
      readStored: () => {
        const stored = readStored();
        return isRecord(stored) ? stored[name] : undefined;
      },
      prefix: `${prefix}${name}.`,
    };
    const values = [...new Set([name, releasedName])]
      .filter((key) => key in value)
      .map((key) => resolve(children, value[key], scope));
    const edited =
      values.length < 2 || isDeepEqual(values[0], values[1])
        ? values.slice(0, 1)
        : values.filter((candidate) => !isDeepEqual(candidate, scope.readStored()));
    if (edited.length > 1) {
      const message = `conflicts with its alias "${releasedName}"; remove one of the two fields`;
      throw new SwarmError('invalid_argument', `${prefix}${name}: ${message}`, {
        fields: [{ path: prefix + name, code: 'conflict', message }],
      });
    }
    result.delete(releasedName);
    if (edited.length === 1) {
      result.set(name, edited[0]);
    }
  }
  return Object.fromEntries(result);
}

/** Returns the path of a field error, such as `destination.url`, with the names that the request body used. */
export function toRequestPath(schema: z.ZodType, body: unknown, path: string): string {
  const walk = (
    fields: readonly Field[],
    value: unknown,
    steps: readonly string[],
    isReleased: boolean,
  ): readonly string[] => {
    const [step = '', ...rest] = steps;
    const key = step.replace(/\[.*/, '');
    const field = fields.find(({ name, releasedName }) => key === name || key === releasedName);
    if (field === undefined || !isRecord(value)) {
      return steps;
    }
    // A missing field is named in the style of its parent.
    const isAlias = !(field.name in value) && (field.releasedName in value || isReleased);
    const used = isAlias ? field.releasedName : field.name;
    return [used + step.slice(key.length), ...walk(field.children, value[used], rest, isAlias)];
  };
  return walk(fieldsOf(schema), body, path.split('.'), false).join('.');
}
