import { describe, expect, test } from 'vitest';
import { z } from 'zod';

import { parseBody } from './body.ts';
import { readAsGo } from './go-json.ts';
import * as api from './index.ts';

const ABSENT = Symbol('absent');

/** A field of a request schema, with a function that builds a body around a value for it. */
interface Field {
  readonly path: string;
  readonly zero: unknown;
  readonly bodyWith: (value: unknown) => unknown;
}

interface SchemaDef {
  readonly type: string;
  readonly shape?: Readonly<Record<string, z.ZodType>>;
  readonly innerType?: z.ZodType;
  readonly element?: z.ZodType;
  readonly valueType?: z.ZodType;
}

const ZEROS: Readonly<Record<string, unknown>> = {
  string: '',
  enum: '',
  number: 0,
  boolean: false,
  array: [],
  record: {},
};

function bare(schema: z.ZodType): SchemaDef {
  const def: SchemaDef = schema.def;
  return def.innerType === undefined ? def : bare(def.innerType);
}

/** Lists all fields of a schema, recursing into objects, lists and maps. */
function fieldsOf(schema: z.ZodType, path: string, bodyWith: Field['bodyWith']): Field[] {
  const def = bare(schema);
  const down = (inner: z.ZodType, name: string, wrap: (value: unknown) => unknown): Field[] =>
    fieldsOf(inner, `${path}.${name}`, (value) => bodyWith(wrap(value)));
  if (def.element !== undefined) {
    return down(def.element, '[]', (value) => [value]);
  }
  if (def.valueType !== undefined) {
    return down(def.valueType, '{}', (value) => ({ key: value }));
  }
  return Object.entries(def.shape ?? {}).flatMap(([name, field]) => {
    const wrap = (value: unknown): unknown => (value === ABSENT ? {} : { [name]: value });
    const zero = ZEROS[bare(field).type];
    const current: Field[] =
      zero === undefined
        ? []
        : [{ path: `${path}.${name}`, zero, bodyWith: (value) => bodyWith(wrap(value)) }];
    return [...current, ...down(field, name, wrap)];
  });
}

/** All request schemas that the package exports. */
const SCHEMAS = Object.entries<unknown>(api).flatMap(([name, schema]): [string, z.ZodType][] =>
  schema instanceof z.ZodType ? [[name, schema]] : [],
);

function fieldsOfBody(name: string, schema: z.ZodType): Field[] {
  return fieldsOf(schema, name, (value) => value);
}

/** Pointers in Docker's Go types, and lists where nil and empty differ. */
const POINTER_FIELDS = [
  /\.(Replicas|MaxConcurrent|TotalCompletions|StopGracePeriod|Init|StopTimeout|Entrypoint|MemorySwappiness)$/,
  /\.(PidsLimit|MaskedPaths|ReadonlyPaths|TaskHistoryRetentionLimit|KeepOldSnapshots|EnableIPv4|EnableIPv6)$/,
  /\.RestartPolicy\.(Delay|MaxAttempts|Window)$/,
  /\.SwapBytes$/,
  // A plain number in Go, but a client that omits it expects a readable file.
  /\.File\.Mode$/,
];

function outcome(schema: z.ZodType, body: unknown): unknown {
  try {
    return parseBody(schema, body);
  } catch (error) {
    return String(error);
  }
}

describe('null, zero and absence', () => {
  test('the field list covers deeply nested fields', () => {
    const paths = SCHEMAS.flatMap(([name, schema]) => fieldsOfBody(name, schema)).map(({ path }) => path);
    expect(paths.length).toBeGreaterThan(300);
    expect(paths).toContain('DockerSwarmInit.DefaultAddrPool');
    expect(paths).toContain('DockerServiceSpec.TaskTemplate.ContainerSpec.Mounts.[].TmpfsOptions.SizeBytes');
  });

  test.each(SCHEMAS)('are equivalent in each field of %s, except for pointers', (name, schema) => {
    for (const { path, zero, bodyWith } of fieldsOfBody(name, schema)) {
      const absent = outcome(schema, bodyWith(ABSENT));
      expect(outcome(schema, bodyWith(null)), path).toEqual(absent);
      const withZero = outcome(schema, bodyWith(zero));
      if (POINTER_FIELDS.some((pattern) => pattern.test(path))) {
        expect(withZero, path).not.toEqual(absent);
      } else {
        expect(withZero, path).toEqual(absent);
      }
    }
  });

  test("null in a list or map becomes the element's zero value", () => {
    expect(readAsGo(z.array(z.string()), ['a', null])).toEqual(['a', '']);
    expect(readAsGo(z.record(z.string(), z.string()), { a: null })).toEqual({ a: '' });
    expect(readAsGo(z.array(z.object({ A: z.string().optional() })), [null])).toEqual([{}]);
  });

  test('an empty string for a list becomes a list of one', () => {
    expect(parseBody(api.DockerContainerCreate, { Entrypoint: '', Cmd: '' })).toEqual({
      Entrypoint: [''],
      Cmd: [''],
    });
  });

  test('a null body is an empty object', () => {
    expect(parseBody(api.DockerServiceSpec, null)).toEqual({});
  });
});
