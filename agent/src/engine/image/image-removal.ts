import { fail, ok, unwrap, type Result } from '@skep/kernel';
import { formatReference, parseReference, parseReferenceParts, repositoryName, shortDigest } from '@skep/oci';

import { isOnlyInOtherRepositories } from './shared-image.ts';

interface RemovalRequest {
  /** The name or id that the user gave. */
  readonly ref: string;
  readonly isForced: boolean;
  readonly imageId: string;
  /** All full references of the image. */
  readonly names: readonly string[];
  readonly containers: readonly { readonly id: string; readonly isAlive: boolean }[];
}

interface RemovalPlan {
  readonly untag: readonly string[];
  readonly deletesImage: boolean;
}

/** Decides what `docker rmi` does. An image that a container uses can lose its names, but is never deleted. */
export function planRemoval(request: RemovalRequest): Result<RemovalPlan> {
  const { ref, names } = request;
  const parsed = parseReference(ref);
  if (!parsed.ok) {
    return planById(request);
  }
  if (isOnlyInOtherRepositories(parsed.value, names)) {
    return fail('not_found', `No such image: ${ref}`);
  }
  const { digest } = parsed.value;
  const name =
    digest === undefined ? formatReference(parsed.value) : `${repositoryName(parsed.value)}@${digest}`;
  return names.includes(name) ? planByName(request, name) : planById(request);
}

function planByName(
  { ref, isForced, imageId, names, containers }: RemovalRequest,
  name: string,
): Result<RemovalPlan> {
  // Removing a repository's last tag also removes its digest references.
  const siblings = names.filter((each) => each !== name && repositoryOf(each) === repositoryOf(name));
  const untag = isTag(name) && !siblings.some(isTag) ? [name, ...siblings] : [name];
  const isLast = untag.length === names.length;
  const [container] = containers;
  if (isLast && container !== undefined && !isForced) {
    return conflict(
      `unable to remove repository reference "${ref}" (must force) - container ${container.id.slice(0, 12)} is using its referenced image ${shortDigest(imageId)}`,
    );
  }
  return ok({ untag, deletesImage: isLast && container === undefined });
}

function planById({ isForced, imageId, names, containers }: RemovalRequest): Result<RemovalPlan> {
  const prefix = `unable to delete ${shortDigest(imageId)}`;
  const running = containers.find(({ isAlive }) => isAlive);
  if (running !== undefined) {
    return conflict(
      `${prefix} (cannot be forced) - image is being used by running container ${running.id.slice(0, 12)}`,
    );
  }
  if (!isForced && names.filter(isTag).length > 1) {
    return conflict(`${prefix} (must be forced) - image is referenced in multiple repositories`);
  }
  const [stopped] = containers;
  if (!isForced && stopped !== undefined) {
    return conflict(
      `${prefix} (must be forced) - image is being used by stopped container ${stopped.id.slice(0, 12)}`,
    );
  }
  return ok({ untag: names.toSorted(), deletesImage: stopped === undefined });
}

function isTag(name: string): boolean {
  return !name.includes('@');
}

function repositoryOf(name: string): string {
  return repositoryName(unwrap(parseReferenceParts(name)));
}

function conflict(message: string): Result<never> {
  return fail('failed_precondition', `conflict: ${message}`, { details: { dockerStatus: 409 } });
}
