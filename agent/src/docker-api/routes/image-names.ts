import { SwarmError, unwrap } from '@skep/kernel';
import {
  familiarName,
  familiarReference,
  isDigest,
  parseReferenceParts,
  repositoryName,
  type ImageReference,
} from '@skep/oci';

import type { ImageApi } from '../../engine/api/image-api.ts';
import type { Exchange } from '../http/exchange.ts';

/** The reference or image id in the path. @throws SwarmError `invalid_argument` if it is neither. */
export function imageInPath(exchange: Exchange): string {
  const name = exchange.param('name');
  if (!/^[0-9a-f]{64}$/.test(name)) {
    unwrap(parseReferenceParts(name));
  }
  return name;
}

/** Combines a name with the `tag` parameter, which holds a tag or a digest and replaces the tag in the name. */
export function withTagParameter(name: string, exchange: Exchange): ImageReference {
  const reference = unwrap(parseReferenceParts(name));
  const tag = exchange.text('tag');
  if (tag === undefined) {
    return reference;
  }
  const { domain, path } = reference;
  const tagged = parseReferenceParts(`${repositoryName(reference)}:${tag}`);
  if (isDigest(tag)) {
    return { domain, path, digest: tag };
  }
  if (!tagged.ok) {
    throw new SwarmError('invalid_argument', 'invalid tag format');
  }
  return { ...reference, ...tagged.value };
}

/** The name that `repo` and `tag` give to an image in a tag, commit or import request. */
export function targetName(exchange: Exchange): string | undefined {
  const repo = exchange.text('repo');
  if (repo === undefined) {
    return undefined;
  }
  const reference = withTagParameter(repo, exchange);
  if (reference.digest !== undefined) {
    throw new SwarmError('invalid_argument', 'cannot import digest reference');
  }
  return familiarReference(reference);
}

/** In a pull, push or save, a name without tag and digest means all tags of the repository. */
export function isRepository({ tag, digest }: ImageReference): boolean {
  return tag === undefined && digest === undefined;
}

/** The sorted tags that a repository has on this host. */
export async function localTags(
  images: ImageApi,
  repository: ImageReference,
): Promise<readonly ImageReference[]> {
  return (await images.list())
    .flatMap(({ tags }) => tags)
    .sort()
    .map((name) => unwrap(parseReferenceParts(name)))
    .filter((reference) => familiarName(reference) === familiarName(repository));
}
