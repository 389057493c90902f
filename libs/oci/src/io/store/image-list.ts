import { z } from 'zod';

import { digestSchema, referenceTargetSchema } from './reference-table.ts';

const REPOSITORIES_MAX = 100;

export const convertedLayerSchema = z.object({ diffId: digestSchema, digest: digestSchema, size: z.int() });

/** The file `references.json`. */
export const fileSchema = z.object({
  version: z.literal(1),
  images: z.record(
    z.string(),
    z.object({
      manifestDigest: digestSchema,
      taggedAtMs: z.number(),
      usedAtMs: z.number(),
      isAnonymous: z.boolean().optional(),
      repositories: z.array(z.string()).default([]),
    }),
  ),
  references: z.record(z.string(), referenceTargetSchema),
  convertedLayers: z.record(z.string(), convertedLayerSchema),
});

/** Adds the repositories of full references to those that an image has had. */
export function withRepositories(known: readonly string[], names: readonly string[]): readonly string[] {
  const added = names.map((name) => name.replace(/(?::[^:/@]+)?(?:@.*)?$/, ''));
  return [...new Set([...known, ...added])].slice(0, REPOSITORIES_MAX);
}
