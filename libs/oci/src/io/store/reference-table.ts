import { z } from 'zod';
import { isDigest, type Digest } from '../../core/digest.ts';
import { pushFormatSchema } from '../../core/push-format.ts';

export const digestSchema = z.string().refine((text) => isDigest(text), 'not a digest');

export const referenceTargetSchema = z.object({
  imageId: digestSchema,
  /** The digest of the manifest or index that the registry has under this name. */
  digest: digestSchema,
  /** The image came from a peer, and no registry is known to have this digest. */
  isLocal: z.boolean().optional(),
  /** The output options of the build that created this name. */
  pushFormat: pushFormatSchema.optional(),
  /** Set if the build of a stack, or another build through a manager, assigned this tag. */
  builtFor: z.enum(['stack', 'cluster']).optional().catch(undefined),
});
export type ReferenceTarget = Readonly<z.infer<typeof referenceTargetSchema>>;

/** The full references of an image store, indexed by image. */
export class ReferenceTable {
  readonly #targets = new Map<string, ReferenceTarget>();
  readonly #namesByImage = new Map<Digest, Set<string>>();

  get(name: string): ReferenceTarget | undefined {
    return this.#targets.get(name);
  }

  namesOf(imageId: Digest): readonly string[] {
    return [...(this.#namesByImage.get(imageId) ?? [])];
  }

  entries(): MapIterator<[string, ReferenceTarget]> {
    return this.#targets.entries();
  }

  set(name: string, target: ReferenceTarget): void {
    if (this.#targets.get(name)?.imageId !== target.imageId) {
      this.delete(name);
    }
    this.#targets.set(name, target);
    this.#namesByImage.set(target.imageId, (this.#namesByImage.get(target.imageId) ?? new Set()).add(name));
  }

  delete(name: string): void {
    const imageId = this.#targets.get(name)?.imageId ?? '';
    const names = this.#namesByImage.get(imageId);
    this.#targets.delete(name);
    names?.delete(name);
    if (names?.size === 0) {
      this.#namesByImage.delete(imageId);
    }
  }
}
