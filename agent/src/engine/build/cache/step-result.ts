import { isDigest } from '@skep/oci';
import { z } from 'zod';

const digest = z.string().refine((text) => isDigest(text));
const key = z.string().regex(/^[0-9a-f]{64}$/);

export const stepResultSchema = z.object({
  /** Covers the previous steps, the operation and the content of its inputs. */
  contentKey: key,
  /** The same, but with the definition of a stage in place of its files. A hit makes that stage unnecessary. */
  definitionKey: key,
  createdAtMs: z.int().min(0).max(8.64e15),
  layer: z.object({ diffId: digest, digest, mediaType: z.string(), size: z.number() }),
});

/** The layer that a step produced. */
export type StepResult = Readonly<z.infer<typeof stepResultSchema>>;
export type Layer = StepResult['layer'];
