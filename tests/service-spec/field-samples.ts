import { z } from 'zod';

import { STACK_LABEL, ServiceSpec } from '@skep/model';

type Schema = z.core.JSONSchema.JSONSchema;

/** A minimal valid spec in which one field has one of its values. */
export interface FieldSample {
  /** The field's path without array indexes, such as `task.container.mounts.readOnly`. */
  readonly field: string;
  readonly value: unknown;
  readonly spec: ServiceSpec;
}

/** Values for fields that reject the generic ones, by the end of the field's path. The first match wins. */
const VALUES: readonly (readonly [RegExp, unknown])[] = [
  [/^name$/, 'shop_web'],
  [/networks\.target$/, 'backend'],
  [/(\.target|Path|diskLimits\.path|[dD]ir)$/, '/srv/a'],
  [/(^|volume\.)labels$/, { key: 'value', [STACK_LABEL]: 'shop' }],
  [/preStart\.image$/, 'migrations'],
  [/Ns$/, 3e9],
  [/(Bytes|nanoCpus)$/, 64e6],
  [/Micros$/, 50_000],
  [/(hostIp|ipv4Address|nameservers)$/, '10.0.0.9'],
  [/\.env$/, 'A=b'],
  [/\.hosts$/, '10.0.0.9 db'],
  [/\.constraints$/, 'node.role==worker'],
  [/\.spread$/, 'node.labels.zone'],
  [/healthcheck\.test$/, 'NONE'],
  [/\.stopSignal$/, 'SIGINT'],
  [/\.capability(Add|Drop)$/, 'CAP_KILL'],
  [/\.ulimits\.name$/, 'nofile'],
  [/\.(uid|gid|cpuset)$/, '1'],
  [/\.permissions$/, 'rw'],
  [/\.deviceRules$/, 'c 1:3 rwm'],
  [/\.propagation$/, 'rslave'],
  [/tmpfs\.options$/, 'exec'],
  [/seccomp\.profile$/, '{}'],
  [/\.runtime$/, 'container'],
  [/\.isolation$/, 'process'],
  [/(driver|logDriver)\.name$/, 'local'],
  [/logDriver\.options$/, { 'max-size': '1m' }],
];

/** Sibling values without which a field has no meaning, by the end of the field's path. */
const SIBLINGS: readonly (readonly [RegExp, object])[] = [
  [/mounts\.volume$/, { type: 'volume', source: 'shop_data' }],
  [/volume\.driver$/, { labels: { [STACK_LABEL]: 'shop' } }],
  [/^hasNetworksBeside$/, { task: { container: { image: 'x' }, networks: [{ target: 'backend' }] } }],
  [/mounts\.tmpfs$/, { type: 'tmpfs' }],
  [/mounts\.(bind|target|readOnly|consistency)$/, { source: '/srv/b' }],
  [/mounts\.source$/, { type: 'volume' }],
  [/seccomp\.profile$/, { mode: 'custom' }],
  [/ports\.hostIp$/, { publishMode: 'host', publishedPort: 80 }],
  [/mode\.maxConcurrent$/, { totalCompletions: 100 }],
];

const lookUp = <T>(table: readonly (readonly [RegExp, T])[], field: string): T | undefined =>
  table.find(([pattern]) => pattern.test(field))?.[1];

interface Variant {
  readonly field: string;
  readonly value: unknown;
  /** The value of the schema that was walked, with all that the field requires. */
  readonly root: unknown;
}

function leafValues(schema: Schema, field: string): readonly unknown[] {
  if (schema.enum !== undefined || schema.const !== undefined) {
    return schema.enum ?? [schema.const];
  }
  const generic = { string: 'x', integer: 42, boolean: true, object: { key: 'value' } };
  return [lookUp(VALUES, field) ?? new Map(Object.entries(generic)).get(String(schema.type))];
}

function walk(schema: Schema, field: string): Variant[] {
  const alternatives = schema.oneOf ?? schema.anyOf;
  if (alternatives !== undefined) {
    return alternatives.flatMap((each) => walk(each, field));
  }
  if (schema.items !== undefined) {
    return walk(schema.items as Schema, field).map((each) => ({ ...each, root: [each.root] }));
  }
  if (schema.properties === undefined) {
    return leafValues(schema, field).map((value) => ({ field, value, root: value }));
  }
  const pathOf = (key: string): string => (field === '' ? key : `${field}.${key}`);
  const children = new Map(
    Object.entries(schema.properties).map(([key, child]) => [key, walk(child as Schema, pathOf(key))]),
  );
  const required = Object.fromEntries(
    (schema.required ?? []).map((key) => [key, children.get(key)?.[0]?.root]),
  );
  return [...children].flatMap(([key, variants]) =>
    variants.map((each) => ({
      ...each,
      root: { ...required, ...siblingsOf(pathOf(key), each.root), [key]: each.root },
    })),
  );
}

function siblingsOf(field: string, value: unknown): object | undefined {
  return value === 'bind' ? { source: '/srv/b' } : lookUp(SIBLINGS, field);
}

/** Returns a sample for each field of `ServiceSpec`, and for each value of an enum. @throws if a sample is invalid. */
export function fieldSamples(): FieldSample[] {
  return walk(z.toJSONSchema(ServiceSpec, { io: 'input' }), '').flatMap(({ field, value, root }) => {
    const { data: spec, error } = ServiceSpec.safeParse(root);
    if (spec !== undefined) {
      return [{ field, value, spec }];
    }
    // The string form of the counter is for values above 2^53.
    if (field === 'task.forceUpdate') {
      return [];
    }
    throw new Error(`the sample for ${field} is invalid; add it to VALUES or SIBLINGS: ${error.message}`);
  });
}

/** Returns the values of a field in `root`: one for each array element on the way. */
export function valuesAt(root: unknown, field: string): unknown[] {
  return field
    .split('.')
    .reduce<unknown[]>(
      (values, key) => values.flatMap((value) => (value as Record<string, unknown>)[key] ?? []),
      [root],
    );
}
