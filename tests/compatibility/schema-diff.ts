import { z } from 'zod';

type Schema = z.core.JSONSchema.JSONSchema;

export interface DiffOptions {
  /** Responses are read as `output`, and clients ignore unknown keys. Requests are read as `input`, and are strict. */
  readonly io: 'input' | 'output';
}

const LOWER_BOUNDS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems'] as const;
const UPPER_BOUNDS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems'] as const;

/**
 * Finds the places where `sender` allows a value that `receiver` rejects, as `path: keyword`. Patterns are compared as
 * text. Refinements have no JSON Schema form and are not compared.
 */
export function findRejected(sender: z.ZodType, receiver: z.ZodType, { io }: DiffOptions): string[] {
  const toSchema = (type: z.ZodType): Schema => z.toJSONSchema(type, { io, unrepresentable: 'any' });
  return [...new Set(compare(toSchema(sender), toSchema(receiver), '', io === 'input'))];
}

function compare(sent: Schema, accepted: Schema, path: string, isStrict: boolean): string[] {
  const sentBranches = sent.oneOf ?? sent.anyOf;
  if (sentBranches !== undefined) {
    return sentBranches.flatMap((branch) => compare(branch, accepted, path, isStrict));
  }
  const branches = accepted.oneOf ?? accepted.anyOf;
  if (branches !== undefined) {
    // A plain union reports an unknown key as a mismatch of the union, which clients do not ignore. A nullable does not.
    const isPlainUnion = (accepted.anyOf ?? []).filter(({ type }) => type !== 'null').length > 1;
    const results = branches.map((branch) => compare(sent, branch, path, isStrict || isPlainUnion));
    const sameKind = results.filter((found) => !found.some((line) => line.endsWith(': const')));
    return (sameKind.length > 0 ? sameKind : results).reduce((best, found) =>
      found.length < best.length ? found : best,
    );
  }
  if (accepted.type !== undefined && !isSubtype(sent.type, accepted.type)) {
    return [`${path}: type`];
  }
  return [
    ...compareValues(sent, accepted).map((keyword) => `${path}: ${keyword}`),
    ...compareProperties(sent, accepted, path, isStrict),
    ...(
      [
        ['items', '[]'],
        ['propertyNames', '{key}'],
        ['additionalProperties', '{}'],
      ] as const
    ).flatMap(([keyword, step]) => {
      const inner = asSchema(accepted[keyword]);
      // The keys of a JSON object are strings.
      const unconstrained: Schema = keyword === 'propertyNames' ? { type: 'string' } : {};
      return inner === undefined || sent[keyword] === false
        ? []
        : compare(asSchema(sent[keyword]) ?? unconstrained, inner, path + step, isStrict);
    }),
  ];
}

function isSubtype(sent: unknown, accepted: unknown): boolean {
  const types = [accepted].flat();
  return [sent]
    .flat()
    .every((type) => types.includes(type) || (type === 'integer' && types.includes('number')));
}

function compareValues(sent: Schema, accepted: Schema): string[] {
  const valuesOf = (schema: Schema): readonly unknown[] | undefined =>
    schema.const === undefined ? schema.enum : [schema.const];
  const allowed = valuesOf(accepted);
  if (allowed !== undefined) {
    const isKnown = valuesOf(sent)?.every((value) => allowed.includes(value)) ?? false;
    return isKnown ? [] : [accepted.const === undefined ? 'enum' : 'const'];
  }
  return [
    ...LOWER_BOUNDS.filter(
      (bound) => Number(sent[bound] ?? -Infinity) < Number(accepted[bound] ?? -Infinity),
    ),
    ...UPPER_BOUNDS.filter((bound) => Number(sent[bound] ?? Infinity) > Number(accepted[bound] ?? Infinity)),
    ...(accepted.pattern === undefined || accepted.pattern === sent.pattern ? [] : ['pattern']),
  ];
}

function compareProperties(sent: Schema, accepted: Schema, path: string, isStrict: boolean): string[] {
  const missing = (accepted.required ?? []).filter((key) => sent.required?.includes(key) !== true);
  return [
    ...missing.map((key) => `${path}.${key}: required`),
    ...Object.entries(sent.properties ?? {}).flatMap(([key, value]) => {
      const known = asSchema(accepted.properties?.[key]);
      if (known !== undefined) {
        return compare(asSchema(value) ?? {}, known, `${path}.${key}`, isStrict);
      }
      return isStrict && accepted.additionalProperties === false ? [`${path}.${key}: unknown key`] : [];
    }),
  ];
}

function asSchema(value: unknown): Schema | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Schema) : undefined;
}
