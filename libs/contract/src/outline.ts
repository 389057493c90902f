import { z } from 'zod';

import { ENDPOINTS, type Operation } from './endpoints.ts';
import type { Endpoint } from './schemas/endpoint.ts';
import type { Shape } from './shape.ts';

/** What a client needs to call an operation, as plain data. */
export interface Outline extends Pick<Endpoint, 'method' | 'path' | 'status'> {
  readonly response: Shape;
}

/**
 * Derives the outline of an operation from its schemas. Building those takes longer than most commands of the CLI, so
 * tools/bundle.mjs replaces this module with its results.
 */
export function outlineOf(operation: Operation): Outline {
  const { method, path, status, response }: Endpoint = ENDPOINTS[operation];
  return { method, path, status, response: shapeOf(response) };
}

const SHAPES = new WeakMap<z.core.$ZodType, Shape>();

/** Returns the structure of a schema. A schema with defaults or conversions has none, and responses must not use one. */
export function shapeOf(schema: z.core.$ZodType): Shape {
  const shape = SHAPES.get(schema) ?? findShape(schema);
  SHAPES.set(schema, shape);
  return shape;
}

function findShape(schema: z.core.$ZodType): Shape {
  const { type, checks = [] } = schema._zod.def;
  if (checks.some((check) => check._zod.def.check === 'overwrite')) {
    throw new Error('a response schema must not change its input');
  }
  if (schema instanceof z.ZodObject && (schema.def.catchall ?? z.never()) instanceof z.ZodNever) {
    const fields = Object.entries<z.ZodType>(schema.shape).map(
      ([name, each]) => [name, shapeOf(each)] as const,
    );
    return { fields: Object.fromEntries(fields), isStrict: schema.def.catchall !== undefined };
  }
  if (schema instanceof z.ZodArray) {
    return { items: shapeOf(schema.element) };
  }
  if (schema instanceof z.ZodRecord) {
    return { keys: shapeOf(schema.keyType), values: shapeOf(schema.valueType) };
  }
  if (schema instanceof z.ZodUnion) {
    return { anyOf: schema.options.map(shapeOf) };
  }
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodNullable) {
    return { anyOf: [type === 'optional' ? 'undefined' : { oneOf: [null] }, shapeOf(schema.unwrap())] };
  }
  return scalarShapeOf(schema);
}

function scalarShapeOf(schema: z.core.$ZodType): Shape {
  const { type } = schema._zod.def;
  if (schema instanceof z.ZodEnum) {
    return { oneOf: schema.options };
  }
  if (schema instanceof z.ZodLiteral) {
    return { oneOf: [...schema.values] };
  }
  if (schema instanceof z.ZodNumber) {
    return schema.format?.includes('int') === true ? 'integer' : 'number';
  }
  if (type === 'string' || type === 'boolean' || type === 'undefined' || type === 'unknown') {
    return type;
  }
  throw new Error(`a response schema of type ${type} has no shape`);
}
