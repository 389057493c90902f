import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { StackGitOwner } from './stack-git.ts';

/** The service label that enables the image watch. Its value is the poll interval, or `off`. */
export const IMAGE_WATCH_LABEL = 'skep.image.watch';
export const IMAGE_RANGE_LABEL = 'skep.image.range';
export const IMAGE_ACTION_LABEL = 'skep.image.action';

/**
 * Returns an image reference as `name:tag`, without its digest. The tag is `tag`, or else that of the reference, which
 * defaults to `latest`. Returns undefined for a reference that has only a digest.
 */
export function taggedNameOf(image: string, tag?: string): string | undefined {
  const [name = '', digest] = image.split('@');
  const [, repository = name, ownTag] = /^(.*):([^/:]+)$/.exec(name) ?? [];
  const selected = tag ?? ownTag ?? (digest === undefined ? 'latest' : undefined);
  return selected === undefined ? undefined : `${repository}:${selected}`;
}

/** Returns the digest in an image reference, if it has one. */
export function pinnedDigestOf(image: string): string | undefined {
  return image.split('@')[1];
}

/** What automatic redeploys of a service must know after a failover. It is written on a change, not at each poll. */
export const RedeployState = z.strictObject({
  /** The digests that were rolled back, newest first. Neither the webhook nor the image watch deploys them again. */
  rolledBackDigests: z.array(z.string()).optional(),
  /** The last image (`name:tag@digest`) that the watch handled. It acts only when the tag refers to another one. */
  watchedImage: z.string().optional(),
  /** `watchedImage` existed only on nodes. A registry image of the same name must not replace it while they are down. */
  isLocalImage: z.boolean().optional(),
  /** The image that a watch with the action `notify` has found, until the service runs it. */
  availableImage: z.strictObject({ image: z.string(), sinceMs: z.int() }).optional(),
  /** Why the image watch fails. */
  watchError: z.strictObject({ message: z.string(), sinceMs: z.int() }).optional(),
});
export type RedeployState = z.infer<typeof RedeployState>;

/** Returns the image that the watch has reported, unless the service was updated to it since the last check. */
export function availableImageOf(service: {
  readonly redeploy?: RedeployState | undefined;
  readonly spec: { readonly task: { readonly container: { readonly image: string } } };
}): RedeployState['availableImage'] {
  const available = service.redeploy?.availableImage;
  const pinned = pinnedDigestOf(service.spec.task.container.image);
  return available !== undefined && pinnedDigestOf(available.image) === pinned ? undefined : available;
}

/** The redeploy webhook of a service. It is not a field of the service, which every reader sees. Rotation replaces the object. */
export const ServiceWebhook = z.strictObject({
  ...objectMetaShape,
  /** Stored in full, because it is the key of HMAC signatures. */
  secret: z.string(),
  /** The principal whose current permissions apply to each call. */
  owner: StackGitOwner,
});
export type ServiceWebhook = z.infer<typeof ServiceWebhook>;
