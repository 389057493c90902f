import { SwarmError, defined } from '@skep/kernel';
import { newestTagsFirst } from '@skep/oci';
import type { HostRequest, HostResponse } from '@skep/wire';

import type { ImageApi } from '../../engine/api/image-api.ts';
import { tryCredentials } from './try-credentials.ts';

/** For all pages and credentials together. */
const TIMEOUT_MS = 10_000;
const TAGS_MAX = 10_000;

/** Lists the newest tags of a repository. @throws SwarmError from the registry, or `deadline_exceeded`. */
export async function listImageTags(
  images: Pick<ImageApi, 'listTags'>,
  { image, logins }: Pick<Extract<HostRequest, { ask: 'imageTags' }>, 'image' | 'logins'>,
  timeoutMs = TIMEOUT_MS,
): Promise<HostResponse<'imageTags'>> {
  const signal = AbortSignal.timeout(timeoutMs);
  const tags = await tryCredentials(logins.map(defined), (login) =>
    images.listTags(image, { ...login, signal }),
  ).catch((cause: unknown) => {
    throw signal.aborted
      ? new SwarmError('deadline_exceeded', `listing the tags of ${image} timed out`, { cause })
      : cause;
  });
  return { tags: newestTagsFirst(tags).slice(0, TAGS_MAX), isTruncated: tags.length > TAGS_MAX };
}
