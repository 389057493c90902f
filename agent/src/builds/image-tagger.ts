import { z } from 'zod';

import { Mutex } from '@skep/io/concurrency';
import { readTextIfPresent, writeFileAtomically } from '@skep/io/fs';
import { SwarmError, tryParseJson } from '@skep/kernel';
import { formatReference, parseReference, type ImageReference } from '@skep/oci';
import type { BuildJob } from '@skep/wire';

import type { ImageApi, TagOptions } from '../engine/api/image-api.ts';
import { decideTag, type TagAssignment } from './tag-rules.ts';

const ASSIGNMENTS_MAX = 10_000;

const Assignments = z.array(z.tuple([z.string(), z.object({ owner: z.string(), imageId: z.string() })]));

export interface TagRequest {
  readonly job: BuildJob;
  /** Undefined for an upload, which cannot be built again. */
  readonly builtFor?: TagOptions['builtFor'];
  readonly isInRegistry: (reference: ImageReference) => Promise<boolean>;
}

export interface TaggedImage {
  readonly imageId: string;
  readonly tags: readonly string[];
}

/** Assigns the tags of builds and uploads, and remembers who assigned each. */
export class ImageTagger {
  readonly #images: Pick<ImageApi, 'has' | 'inspect' | 'tag'>;
  readonly #path: string;
  /** By full tag, oldest first. */
  readonly #assignments: Map<string, TagAssignment>;
  readonly #mutex = new Mutex();

  constructor(images: Pick<ImageApi, 'has' | 'inspect' | 'tag'>, path: string) {
    this.#images = images;
    this.#path = path;
    this.#assignments = new Map(Assignments.safeParse(tryParseJson(readTextIfPresent(path) ?? '')).data);
  }

  /**
   * Returns why the job cannot assign a tag, for each such tag. That is not an error for a stack, which runs its images
   * by digest.
   * @throws SwarmError `invalid_argument` for an invalid tag, or `permission_denied`.
   */
  async check(tags: readonly string[], request: TagRequest): Promise<Map<string, string>> {
    const denied = new Map<string, string>();
    for (const tag of tags) {
      const reason = await this.#reasonAgainst(parseTag(tag), request);
      if (reason !== undefined && request.job.stack === undefined) {
        throw new SwarmError(
          'permission_denied',
          `cannot assign the tag ${tag}: ${reason}; choose another tag, or ask an administrator, who has the permission image.write`,
        );
      }
      if (reason !== undefined) {
        denied.set(tag, reason);
      }
    }
    return denied;
  }

  /** Assigns all tags except those that it returns. If {@link check} throws, it assigns none. */
  assign(images: readonly TaggedImage[], request: TagRequest): Promise<Map<string, string>> {
    return this.#mutex.run(async () => {
      const denied = await this.check(
        images.flatMap(({ tags }) => tags),
        request,
      );
      for (const { imageId, tags } of images) {
        for (const tag of tags.filter((each) => !denied.has(each))) {
          const name = formatReference(parseTag(tag));
          await this.#images.tag(imageId, name, { builtFor: request.builtFor });
          this.#assignments.delete(name);
          this.#assignments.set(name, { owner: request.job.tagOwner, imageId });
        }
      }
      for (const oldest of [...this.#assignments.keys()].slice(0, -ASSIGNMENTS_MAX)) {
        this.#assignments.delete(oldest);
      }
      await writeFileAtomically(this.#path, JSON.stringify([...this.#assignments]));
      return denied;
    });
  }

  async #reasonAgainst(
    reference: ImageReference,
    { job, isInRegistry }: TagRequest,
  ): Promise<string | undefined> {
    const { usedTags } = job.restrictions;
    if (usedTags === undefined) {
      return undefined;
    }
    const name = formatReference(reference);
    const decision = decideTag({
      owner: job.tagOwner,
      assignment: this.#assignments.get(name),
      currentImageId: (await this.#images.has(name)) ? (await this.#images.inspect(name)).id : undefined,
      usedBy: usedTags[name],
    });
    if (decision.is === 'unclaimed') {
      // The local image would take the place of the registry's for everyone who runs that name later.
      return (await isInRegistry(reference))
        ? `the registry ${reference.domain} has an image with that name`
        : undefined;
    }
    return decision.is === 'taken' ? decision.reason : undefined;
  }
}

function parseTag(tag: string): ImageReference {
  const parsed = parseReference(tag);
  if (!parsed.ok || parsed.value.digest !== undefined) {
    const reason = parsed.ok ? 'a tag cannot have a digest' : parsed.error.message;
    throw new SwarmError('invalid_argument', `invalid tag "${tag.slice(0, 100)}": ${reason}`);
  }
  return parsed.value;
}
