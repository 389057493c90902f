import type { IncomingHttpHeaders } from 'node:http';

import { z } from 'zod';

import { tryParseJson } from '@skep/kernel';
import { imageRepositoryOf } from '@skep/model';

/** A notification has a few events of about 1 KiB each. */
const BODY_BYTES_MAX = 1024 * 1024;

const Envelope = z.object({
  events: z.array(
    z.object({
      action: z.string(),
      target: z.object({ repository: z.string().optional(), tag: z.string().optional() }),
    }),
  ),
});

/** Whether a request is a notification of CNCF Distribution (`docker-registry`). */
export function isRegistryNotification(headers: IncomingHttpHeaders): boolean {
  return headers['content-type']?.startsWith('application/vnd.docker.distribution.events.') === true;
}

/**
 * Whether a notification reports a push of `image` (`name:tag`). A registry sends every event of every repository,
 * including the pull event that resolving the tag causes. Acting on that one would be an endless loop.
 */
export async function reportsPush(body: AsyncIterable<Buffer>, image: string): Promise<boolean> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes <= BODY_BYTES_MAX) {
      chunks.push(chunk);
    }
  }
  const { events = [] } = Envelope.safeParse(tryParseJson(Buffer.concat(chunks).toString())).data ?? {};
  const { repository } = imageRepositoryOf(image);
  const tag = image.slice(image.lastIndexOf(':') + 1);
  return events.some(
    ({ action, target }) => action === 'push' && target.repository === repository && target.tag === tag,
  );
}
