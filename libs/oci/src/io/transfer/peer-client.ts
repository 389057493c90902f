import { createHash } from 'node:crypto';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { DownloadPool, type Download } from '@skep/io/download-pool';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { Digest } from '../../core/digest.ts';
import type { RemoteManifest } from '../registry/registry-client.ts';
import { DOCUMENT_BYTES_MAX } from '../store/content-store.ts';
import type { ImageReader } from './find-manifest.ts';

/** Header of a manifest response: the comma-separated digest references under which registries have the image. */
export const REGISTRY_NAMES_HEADER = 'skep-registry-names';

/** Value of the request header `prefer` (RFC 7240): wait for the download of a missing blob to start. */
export const PREFER_WAIT = 'wait=3';

/** Short, because peers are on the same network. */
const CONNECT_TIMEOUT_MS = 3_000;
const HEADERS_TIMEOUT_MS = 15_000;
const BODY_TIMEOUT_MS = 30_000;
/** A few downloads saturate the network, and a layer that completes sooner can be served to other peers sooner. */
const LAYER_CONCURRENCY = 2;
const NAMES_MAX = 100;

/** A node that has the image, or is pulling it and serves what it has received. */
export interface ImagePeer {
  readonly id: string;
  /** host:port */
  readonly addr: string;
  /** The leader has chosen this node, which is still pulling the image, to relieve the nodes that have it. */
  readonly isRelay?: boolean | undefined;
  readonly tls: ConnectionOptions;
  /** Verifies the peer's identity before any request. Returns an error on a mismatch. */
  readonly verify: (socket: TLSSocket) => Error | undefined;
}

interface Peer {
  readonly id: string;
  readonly pool: DownloadPool;
  readonly isRelay: boolean;
  /** Whether a request may wait for the peer's own download. One wait in vain ends that. */
  isAwaited: boolean;
  hasFailed: boolean;
  /** Number of failed transfers, by blob. */
  readonly failures: Map<Digest, number>;
}

/**
 * Pulls an image from several peers in parallel. Each blob comes from the relay or else the least loaded peer, and
 * fails over to another one if it is interrupted or corrupt.
 */
export class PeerClient implements ImageReader {
  readonly layerConcurrency = LAYER_CONCURRENCY;
  readonly #peers: readonly Peer[];
  /** The last source of each blob. Another request for the blob means that this source failed. */
  readonly #lastSource = new Map<Digest, Peer>();
  #registryNames: readonly string[] = [];

  /** `peers` is sorted by proximity. */
  constructor(peers: readonly ImagePeer[]) {
    this.#peers = peers.map((peer) => ({
      id: peer.id,
      pool: poolOf(peer),
      isRelay: peer.isRelay === true,
      isAwaited: peer.isRelay === true,
      hasFailed: false,
      failures: new Map<Digest, number>(),
    }));
  }

  get failed(): readonly string[] {
    return this.#peers.filter(({ hasFailed }) => hasFailed).map(({ id }) => id);
  }

  /** The image's registry references, as reported with the manifest. */
  get registryNames(): readonly string[] {
    return this.#registryNames;
  }

  close(): void {
    this.#peers.forEach(({ pool }) => pool.destroy());
  }

  /** Peers do not resolve tags. The leader does. */
  findDigest(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  async getManifest(digest: Digest, signal?: AbortSignal): Promise<RemoteManifest> {
    const { bytes, response } = await this.#document('manifests', digest, signal);
    const names = response.headers[REGISTRY_NAMES_HEADER]?.toString();
    this.#registryNames = names?.split(',').slice(0, NAMES_MAX) ?? [];
    return { bytes, digest, mediaType: response.headers['content-type'] ?? '' };
  }

  /** Fetches a small blob and verifies its digest. */
  async getDocument(digest: Digest, signal?: AbortSignal): Promise<Buffer> {
    return (await this.#document('blobs', digest, signal)).bytes;
  }

  openBlob(digest: Digest, offset: number, signal?: AbortSignal): Promise<Download> {
    return this.#request({ kind: 'blobs', digest, offset, signal });
  }

  async #document(
    kind: 'manifests' | 'blobs',
    digest: Digest,
    signal: AbortSignal | undefined,
  ): Promise<{ readonly bytes: Buffer; readonly response: Download }> {
    let failure: unknown;
    for (const _ of this.#peers) {
      const response = await this.#request({ kind, digest, offset: 0, signal });
      try {
        const bytes = await readDocument(response);
        const [algorithm = '', hex] = digest.split(':');
        if (createHash(algorithm).update(bytes).digest('hex') === hex) {
          this.#lastSource.delete(digest);
          return { bytes, response };
        }
      } catch (error) {
        failure = error;
      }
    }
    throw new SwarmError('unavailable', `no node sent a complete copy of ${digest}`, { cause: failure });
  }

  /** @throws SwarmError `unavailable` if no peer can serve the content. */
  async #request(request: {
    readonly kind: 'manifests' | 'blobs';
    readonly digest: Digest;
    readonly offset: number;
    readonly signal: AbortSignal | undefined;
  }): Promise<Download> {
    const { kind, digest, offset, signal } = request;
    const isBlob = kind === 'blobs';
    this.#recordFailure(digest);
    const candidates = new Set(this.#peers);
    const reasons: string[] = [];
    for (
      let peer = selectPeer(candidates, request);
      peer !== undefined;
      peer = selectPeer(candidates, request)
    ) {
      candidates.delete(peer);
      try {
        const response = await peer.pool.get(`/v2/image/${kind}/${digest}`, {
          headers: {
            ...(offset === 0 ? {} : { range: `bytes=${String(offset)}-` }),
            ...(isBlob && peer.isAwaited ? { prefer: PREFER_WAIT } : {}),
          },
          signal,
        });
        if (response.status === (offset === 0 ? 200 : 206)) {
          this.#lastSource.set(digest, peer);
          return response;
        }
        response.destroy();
        if (response.status === 404) {
          // Not a failure: the peer may not have reached this layer yet.
          peer.isAwaited &&= !isBlob;
          reasons.push(`${peer.id}: not found`);
          continue;
        }
        throw new SwarmError('unavailable', `status ${String(response.status)}`);
      } catch (cause) {
        if (signal?.aborted === true) {
          throw new SwarmError('cancelled', 'the transfer was cancelled', { cause });
        }
        reasons.push(`${peer.id}: ${errorMessage(cause)}`);
      }
      peer.hasFailed = true;
    }
    throw new SwarmError('unavailable', `cannot get ${digest} from any node (${reasons.join('; ')})`);
  }

  #recordFailure(digest: Digest): void {
    const last = this.#lastSource.get(digest);
    if (last !== undefined) {
      last.failures.set(digest, (last.failures.get(digest) ?? 0) + 1);
      last.hasFailed = true;
    }
  }
}

/**
 * Ranks peers by failures for this blob, then any failure, then role, then load, then proximity. A relay is the first
 * choice for a blob and the last for a manifest, which only a node with the complete image serves.
 */
function selectPeer(
  peers: Iterable<Peer>,
  { kind, digest }: { readonly kind: 'manifests' | 'blobs'; readonly digest: Digest },
): Peer | undefined {
  const cost = (peer: Peer): readonly number[] => [
    peer.failures.get(digest) ?? 0,
    Number(peer.hasFailed),
    Number(peer.isRelay !== (kind === 'blobs')),
    peer.pool.activeCount,
  ];
  return [...peers].toSorted((a, b) => {
    const other = cost(b);
    return (
      cost(a)
        .map((value, index) => value - (other[index] ?? 0))
        .find((difference) => difference !== 0) ?? 0
    );
  })[0];
}

async function readDocument(response: Download): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of response) {
    sizeBytes += chunk.length;
    if (sizeBytes > DOCUMENT_BYTES_MAX) {
      throw new SwarmError('too_large', 'the response is too large for a manifest or configuration');
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function poolOf({ addr, tls, verify }: ImagePeer): DownloadPool {
  return new DownloadPool(addr, {
    tls,
    verify,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    headersTimeoutMs: HEADERS_TIMEOUT_MS,
    bodyTimeoutMs: BODY_TIMEOUT_MS,
  });
}
