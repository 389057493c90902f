import { formatReference, parseReference, repositoryName, type ImageStore } from '@skep/oci';

/** Implements `ImageApi.repoDigest`. An index is preferred, because nodes of other platforms can use it too. */
export function repoDigest(store: ImageStore, text: string, imageId = text): string | undefined {
  const reference = parseReference(text);
  const image = store.find(imageId);
  if (!reference.ok || image === undefined) {
    return undefined;
  }
  const prefix = `${repositoryName(reference.value)}@`;
  const digests = store
    .registryNamesOf(image.id)
    .filter((name) => name.startsWith(`${prefix}sha256:`))
    .map((name) => name.slice(prefix.length));
  const indexes = digests.filter((digest) => digest !== image.manifestDigest);
  const tagged = store.reference(formatReference(reference.value))?.digest;
  return indexes.find((digest) => digest === tagged) ?? indexes.at(-1) ?? digests[0];
}
