import { SwarmError } from '@skep/kernel';
import type { HostImage } from '@skep/wire';

import type { NodeRef } from '../../agents/hosts.service.ts';
import { lookupNames, namesOf, displayName } from './image-names.ts';

export interface ImagesOfNode {
  readonly at: NodeRef;
  readonly response: readonly HostImage[];
}

/** An image on one node. */
interface Copy {
  readonly at: NodeRef;
  readonly image: HostImage;
}

/** The digest reference to pull, and the tag to apply afterwards. */
export interface ExactImage {
  /** `app@sha256:...`. */
  readonly image: string;
  readonly tag?: string;
}

/** Maximum number of nodes and images that an error message names. */
const NAMED_MAX = 5;

/** Selects any node as the source. */
export const ANY_NODE = '*';

/**
 * Resolves a name to its registry digest, or else to its manifest digest. `found` holds the images of all nodes or of
 * the source node.
 * @throws SwarmError `not_found` if no node has it, `failed_precondition` if the name is ambiguous.
 */
export function exactImage(name: string, found: readonly ImagesOfNode[]): ExactImage {
  const shown = displayName(name);
  const copies = copiesOf(name, found);
  if (copies.length === 0) {
    const [only, ...others] = found;
    const subject = only !== undefined && others.length === 0 ? `${only.at.node} has no` : 'no node has';
    throw new SwarmError(
      'not_found',
      `${subject} ${shown}. This command copies images between nodes; to push an image to a registry, use docker push`,
      { details: { reason: 'image.unknown' } },
    );
  }
  if (isAmbiguous(copies)) {
    throw new SwarmError(
      'failed_precondition',
      `${shown} refers to different images on different nodes: ${describeCopies(copies)}. Select the source node with --from NODE`,
      { details: { reason: 'image.ambiguous' } },
    );
  }
  if (shown.includes('@')) {
    return { image: shown };
  }
  const repository = shown.replace(/:[^:/]+$/, '');
  // Prefer a registry digest: it can also be pulled from the registry, and for other platforms.
  const repoDigests = copies
    .flatMap(({ image }) => image.digests)
    .filter((digest) => digest.startsWith(`${repository}@`));
  const common = repoDigests.find((digest) => copies.every(({ image }) => image.digests.includes(digest)));
  const manifest = copies.find(({ image }) => image.manifest !== undefined)?.image.manifest;
  const image =
    common ?? repoDigests[0] ?? (manifest === undefined ? undefined : `${repository}@${manifest}`);
  if (image === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `${shown} on ${nodesOf(copies)} has no digest, so other nodes cannot get it; push it to a registry`,
    );
  }
  return { image, tag: shown };
}

/** Returns the tags that refer to different images of the same platform on these nodes. */
export function ambiguousTags(found: readonly ImagesOfNode[]): ReadonlySet<string> {
  const named = found.flatMap(({ at, response }) =>
    response.flatMap((image) => image.tags.map((tag) => ({ tag, copy: { at, image } }))),
  );
  const groups = Map.groupBy(named, ({ tag, copy: { image } }) => `${tag} ${image.os}/${image.architecture}`);
  return new Set(
    [...groups.values()]
      .filter((same) => isAmbiguous(same.map(({ copy }) => copy)))
      .flatMap((same) => same.map(({ tag }) => tag)),
  );
}

function copiesOf(name: string, found: readonly ImagesOfNode[]): Copy[] {
  const names = new Set(lookupNames(name));
  return found.flatMap(({ at, response }) =>
    response
      .filter((image) => namesOf(image).some((each) => names.has(each)))
      .map((image) => ({ at, image })),
  );
}

/** Images for several platforms count as one image if they share a digest. */
function isAmbiguous(copies: readonly Copy[]): boolean {
  const [first, ...others] = copies.map(({ image }) => image);
  return others.some(
    ({ id, digests }) => id !== first?.id && !digests.some((digest) => first?.digests.includes(digest)),
  );
}

/** `1a2b3c4d5e6f on worker-1, worker-2; 6f5e4d3c2b1a on worker-3`. */
function describeCopies(copies: readonly Copy[]): string {
  const groups = [...Map.groupBy(copies, ({ image }) => image.id)];
  const descriptions = groups
    .slice(0, NAMED_MAX)
    .map(([id, same]) => `${id.replace(/^sha256:/, '').slice(0, 12)} on ${nodesOf(same)}`);
  return [...descriptions, ...more(groups.length)].join('; ');
}

function nodesOf(copies: readonly Copy[]): string {
  return [...copies.slice(0, NAMED_MAX).map(({ at }) => at.node), ...more(copies.length)].join(', ');
}

const more = (count: number): string[] => (count > NAMED_MAX ? [`${String(count - NAMED_MAX)} more`] : []);
