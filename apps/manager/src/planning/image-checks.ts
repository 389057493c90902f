import type { FieldProblem } from '@skep/contract';
import { resolvesWithin } from '@skep/io/timers';
import { closest, errorMessage, isSwarmError } from '@skep/kernel';
import { imageRepositoryOf, pinnedDigestOf, taggedNameOf } from '@skep/model';

import {
  accessDeniedMessage,
  isAccessDenied,
  type Puller,
  type RegistryQueries,
} from './registry-queries.ts';

/** How long a plan waits for a registry. The request continues, so a later plan finds the result. */
const WAIT_MS = 3_000;
/** How long plans do not wait for a registry that missed that deadline, unless it responds. */
const UNRESPONSIVE_MS = 10 * 60_000;
/** Enough to read a cached result. */
const UNRESPONSIVE_WAIT_MS = 20;
const SUGGESTIONS_MAX = 3;

type ImageProblem = Pick<FieldProblem, 'code' | 'message'>;

/** Checks that images exist in their registries. */
export class ImageChecks {
  readonly #queries: Pick<RegistryQueries, 'digest' | 'tags'>;
  /** When each unresponsive registry is waited for again. */
  readonly #unresponsive = new Map<string, number>();

  constructor(queries: Pick<RegistryQueries, 'digest' | 'tags'>) {
    this.#queries = queries;
  }

  /** Whether the registry of an image recently missed the deadline, as all do on an air-gapped cluster. */
  isUnresponsive(image: string): boolean {
    const nowMs = performance.now();
    for (const [registry, untilMs] of this.#unresponsive) {
      if (untilMs <= nowMs) {
        this.#unresponsive.delete(registry);
      }
    }
    return this.#unresponsive.has(imageRepositoryOf(image).registry);
  }

  /** Returns undefined if the registry has the image. It never fails. */
  async check(image: string, puller: Puller): Promise<ImageProblem | undefined> {
    const { registry } = imageRepositoryOf(image);
    const isUnresponsive = this.isUnresponsive(image);
    const deadlineMs = performance.now() + (isUnresponsive ? UNRESPONSIVE_WAIT_MS : WAIT_MS);
    const lookup = this.#lookUp(image, puller);
    if (!(await resolvesWithin(lookup, deadlineMs - performance.now()))) {
      if (!isUnresponsive) {
        this.#unresponsive.set(registry, performance.now() + UNRESPONSIVE_MS);
      }
      return unchecked(image, `the registry ${registry} did not respond in time`);
    }
    const error = await lookup;
    if (error === undefined) {
      return undefined;
    }
    if (!isSwarmError(error, 'not_found')) {
      return unchecked(image, isAccessDenied(error) ? accessDeniedMessage(image) : errorMessage(error));
    }
    const listing = this.#queries.tags(image, puller).then(
      ({ tags }) => tags,
      () => [],
    );
    const isListed = await resolvesWithin(listing, Math.max(0, deadlineMs - performance.now()));
    const remedy = remedyFor(image, isListed ? await listing : []);
    return {
      code: 'image_not_found',
      message: `the image ${image} was not found in its registry; ${remedy}`,
    };
  }

  /** Returns the error of the request, if any. */
  async #lookUp(image: string, puller: Puller): Promise<unknown> {
    const error = await this.#queries.digest(image, puller).then(
      () => undefined,
      (cause: unknown) => cause,
    );
    if (error === undefined || isSwarmError(error, 'not_found') || isAccessDenied(error)) {
      this.#unresponsive.delete(imageRepositoryOf(image).registry);
    }
    return error;
  }
}

function unchecked(image: string, reason: string): ImageProblem {
  return { code: 'image_unchecked', message: `the image ${image} could not be checked; ${reason}` };
}

/** `tags` has the newest versions first. */
function remedyFor(image: string, tags: readonly string[]): string {
  if (tags.length === 0) {
    return 'check the name and tag, or store credentials if the repository is private';
  }
  if (pinnedDigestOf(image) !== undefined) {
    return 'check the digest';
  }
  const tag = taggedNameOf(image)?.split(':').at(-1) ?? '';
  const others = tags.filter((other) => other !== tag);
  const similar = closest(tag, others);
  const list = (names: readonly string[]): string => names.slice(0, SUGGESTIONS_MAX).join(', ');
  return similar.length > 0 ? `closest tags: ${list(similar)}` : `newest tags: ${list(tags)}`;
}
