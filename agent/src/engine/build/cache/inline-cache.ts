import { z } from 'zod';

import { stepResultSchema, type Layer, type StepResult } from './step-result.ts';

/** A field of the image configuration. It has one entry for each of the image's top layers. */
const FIELD = 'skep.build.cache.v1';
const configSchema = z.object({ [FIELD]: z.array(stepResultSchema.omit({ layer: true })) });

/** The fields that let `--cache-from` use an image. */
export function writeInlineCache(results: readonly StepResult[]): object {
  return {
    [FIELD]: results.map(({ contentKey, definitionKey, createdAtMs }) => ({
      contentKey,
      definitionKey,
      createdAtMs,
    })),
  };
}

/** Returns undefined for an image without valid cache metadata. */
export function readInlineCache(
  config: unknown,
  layers: readonly Layer[],
): readonly StepResult[] | undefined {
  const entries = configSchema.safeParse(config).data?.[FIELD];
  return entries?.flatMap((entry, index) => {
    const layer = layers[layers.length - entries.length + index];
    return layer === undefined ? [] : [{ ...entry, layer }];
  });
}
