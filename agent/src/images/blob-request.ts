import { isDigest } from '@skep/oci';

export interface BlobRequest {
  readonly isHead: boolean;
  readonly kind: 'manifests' | 'blobs';
  readonly digest: string;
}

export interface ByteRange {
  readonly first: number;
  readonly last: number;
}

/** The repository is ignored, because the digest identifies the content. */
const PATH = /^\/v2\/[\w./-]{1,255}\/(manifests|blobs)\/([a-z0-9]+:[0-9a-f]+)$/;

/** Parses a request. Returns an HTTP error status if it is not supported. */
export function parseBlobRequest(method: string | undefined, url: string | undefined): BlobRequest | number {
  if (method !== 'GET' && method !== 'HEAD') {
    return 405;
  }
  const [, kind, digest = ''] = PATH.exec(url ?? '') ?? [];
  return (kind === 'manifests' || kind === 'blobs') && isDigest(digest)
    ? { isHead: method === 'HEAD', kind, digest }
    : 404;
}

/**
 * Parses a `range` header and clamps it to the size. Returns undefined for the entire blob, as for multiple ranges, and
 * `none` if the range is unsatisfiable.
 */
export function parseRange(header: string | undefined, sizeBytes: number): ByteRange | undefined | 'none' {
  const [, from = '', to = ''] = /^bytes=(\d{0,15})-(\d{0,15})$/.exec(header ?? '') ?? [];
  if (from === '' && to === '') {
    return undefined;
  }
  const end = sizeBytes - 1;
  const first = from === '' ? Math.max(0, sizeBytes - Number(to)) : Number(from);
  const last = from === '' || to === '' ? end : Math.min(end, Number(to));
  if (from !== '' && to !== '' && Number(to) < first) {
    return undefined;
  }
  return first > end || last < first ? 'none' : { first, last };
}
