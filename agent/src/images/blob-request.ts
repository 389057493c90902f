import { isDigest } from '@skep/oci';

export interface BlobRequest {
  readonly isHead: boolean;
  readonly kind: 'manifests' | 'blobs';
  readonly digest: string;
}

export interface ByteRange {
  readonly first: number;
  readonly last: number;
  /** Whether the request selected the range. */
  readonly isPartial: boolean;
}

/** The repository is ignored, because the digest identifies the content. */
const PATH = /^\/v2\/[\w./-]{1,255}\/(manifests|blobs)\/([a-z0-9]+:[0-9a-f]+)$/;

/** Parses a GET or HEAD request. Returns undefined if the path names no blob or manifest. */
export function parseBlobRequest(method: 'GET' | 'HEAD', url: string | undefined): BlobRequest | undefined {
  const [, kind, digest = ''] = PATH.exec(url ?? '') ?? [];
  return (kind === 'manifests' || kind === 'blobs') && isDigest(digest)
    ? { isHead: method === 'HEAD', kind, digest }
    : undefined;
}

/**
 * Parses a `range` header and clamps it to the size. An invalid header, or one with multiple ranges, selects the entire
 * blob. Returns undefined if the range is unsatisfiable.
 */
export function parseRange(header: string | undefined, sizeBytes: number): ByteRange | undefined {
  const [, from = '', to = ''] = /^bytes=(\d{0,15})-(\d{0,15})$/.exec(header ?? '') ?? [];
  const end = sizeBytes - 1;
  const hasBoth = from !== '' && to !== '';
  if ((from === '' && to === '') || (hasBoth && Number(to) < Number(from))) {
    return { first: 0, last: end, isPartial: false };
  }
  const first = from === '' ? Math.max(0, sizeBytes - Number(to)) : Number(from);
  const last = hasBoth ? Math.min(end, Number(to)) : end;
  return first > last ? undefined : { first, last, isPartial: true };
}
