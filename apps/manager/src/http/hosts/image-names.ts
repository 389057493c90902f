import type { HostImage } from '@skep/wire';

/** Returns all names that identify an image, in short form: `nginx:1.27`, `nginx@sha256:...`. See `lookupNames`. */
export function namesOf({
  tags,
  digests,
  manifest,
}: Pick<HostImage, 'tags' | 'digests' | 'manifest'>): string[] {
  return [...tags, ...digests, ...(manifest === undefined ? [] : [manifest])];
}

/**
 * Returns the names under which a node may have `reference`. The bare manifest digest is included, because an image
 * that was built on a node has no repository digest.
 */
export function lookupNames(reference: string): string[] {
  const normalized = displayName(reference);
  const [, digest] = normalized.split('@');
  return [normalized, ...(digest === undefined ? [] : [digest])];
}

/** Normalizes a reference to the name that a node shows: by digest if it has one, else by tag. */
export function displayName(reference: string): string {
  const [name = '', digest] = familiar(reference).split('@');
  if (digest !== undefined) {
    return `${withoutTag(name)}@${digest}`;
  }
  return withoutTag(name) === name ? `${name}:latest` : name;
}

/** Strips Docker Hub's registry and namespace, as Docker does. */
function familiar(name: string): string {
  return name.replace(/^(?:index\.)?docker\.io\//, '').replace(/^library\//, '');
}

function withoutTag(name: string): string {
  return name.replace(/:[^:/]+$/, '');
}
