import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { HttpPool, type PoolResponse } from '@skep/io/http-pool';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { Digest } from '../../core/digest.ts';
import type { RemoteManifest } from '../registry/registry-client.ts';
import { readBody } from '../registry/registry-response.ts';
import { DOCUMENT_BYTES_MAX } from '../store/content-store.ts';
import type { ImageReader, LayerOrder } from './find-manifest.ts';

/** Header of a manifest response: the comma-separated digest references under which registries have the image. */
export const REGISTRY_NAMES_HEADER = 'skep-registry-names';

/** Short, because peers are on the same network. */
const CONNECT_TIMEOUT_MS = 3_000;
const HEADERS_TIMEOUT_MS = 15_000;
const BODY_TIMEOUT_MS = 30_000;
/** A few downloads saturate the network, and a layer that completes sooner can be served to other peers sooner. */
const LAYER_CONCURRENCY = 2;
/** An interrupted layer can resume on another connection. */
const CONNECTIONS_MAX = 4;
const NAMES_MAX = 100;

/** A node that has the image, or is pulling it and serves the layers that it has. */
export interface ImagePeer {
  readonly id: string;
  /** host:port */
  readonly addr: string;
  readonly tls: ConnectionOptions;
  /** Verifies the peer's identity before any request. Returns an error on a mismatch. */
  readonly verify: (socket: TLSSocket) => Error | undefined;
}

interface Peer {
  readonly id: string;
  readonly origin: string;
  readonly pool: HttpPool;
  inFlight: number;
  hasFailed: boolean;
  /** Number of failed transfers, by blob. */
  readonly failures: Map<Digest, number>;
}

type PeerResponse = PoolResponse;

/**
 * Pulls an image from several peers in parallel. Each blob comes from the least loaded peer, and fails over to another
 * one if it is interrupted or corrupt.
 */
export class PeerClient implements ImageReader {
  /**
   * Nodes that pull at the same time start at different layers, so that they can serve each other. The offset is the
   * number of peers, which grows by one for each node.
   */
  readonly layerOrder: LayerOrder;
  readonly #peers: readonly Peer[];
  /** The last source of each blob. Another request for the blob means that this source failed. */
  readonly #lastSource = new Map<Digest, Peer>();
  #registryNames: readonly string[] = [];

  /** `peers` is sorted by proximity. */
  constructor(peers: readonly ImagePeer[]) {
    this.#peers = peers.map((peer) => ({
      id: peer.id,
      origin: `https://${peer.addr}`,
      pool: poolOf(peer),
      inFlight: 0,
      hasFailed: false,
      failures: new Map<Digest, number>(),
    }));
    this.layerOrder = { first: peers.length - 1, concurrency: LAYER_CONCURRENCY };
  }

  get failed(): readonly string[] {
    return this.#peers.filter(({ hasFailed }) => hasFailed).map(({ id }) => id);
  }

  /** The image's registry references, as reported with the manifest. */
  get registryNames(): readonly string[] {
    return this.#registryNames;
  }

  async close(): Promise<void> {
    await Promise.all(this.#peers.map(({ pool }) => pool.destroy()));
  }

  /** Peers do not resolve tags. The leader does. */
  findDigest(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  async getManifest(digest: Digest, signal?: AbortSignal): Promise<RemoteManifest> {
    const { bytes, response } = await this.#document('manifests', digest, signal);
    const names = response.headers[REGISTRY_NAMES_HEADER];
    this.#registryNames = typeof names === 'string' ? names.split(',').slice(0, NAMES_MAX) : [];
    return { bytes, digest, mediaType: String(response.headers['content-type'] ?? '') };
  }

  /** Fetches a small blob and verifies its digest. */
  async getDocument(digest: Digest, signal?: AbortSignal): Promise<Buffer> {
    return (await this.#document('blobs', digest, signal)).bytes;
  }

  async openBlob(digest: Digest, offset: number, signal?: AbortSignal): Promise<Readable> {
    return (await this.#request({ kind: 'blobs', digest, offset, signal })).body;
  }

  async #document(
    kind: 'manifests' | 'blobs',
    digest: Digest,
    signal: AbortSignal | undefined,
  ): Promise<{ readonly bytes: Buffer; readonly response: PeerResponse }> {
    let failure: unknown;
    for (const _ of this.#peers) {
      const response = await this.#request({ kind, digest, offset: 0, signal });
      try {
        const { statusCode: status, headers, body } = response;
        const bytes = await readBody({ status, headers, body }, DOCUMENT_BYTES_MAX);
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
  }): Promise<PeerResponse> {
    const { kind, digest, offset, signal } = request;
    this.#recordFailure(digest);
    const candidates = new Set(this.#peers);
    const reasons: string[] = [];
    for (
      let peer = selectPeer(candidates, digest);
      peer !== undefined;
      peer = selectPeer(candidates, digest)
    ) {
      candidates.delete(peer);
      const source = peer;
      const release = (): void => {
        source.inFlight -= 1;
      };
      source.inFlight += 1;
      try {
        const response = await peer.pool.request(`${peer.origin}/v2/image/${kind}/${digest}`, {
          headers: offset === 0 ? {} : { range: `bytes=${String(offset)}-` },
          signal: signal ?? null,
        });
        if (response.statusCode === (offset === 0 ? 200 : 206)) {
          this.#lastSource.set(digest, source);
          response.body.once('close', release);
          return response;
        }
        await response.body.dump();
        if (response.statusCode === 404) {
          // Not a failure: the peer may still be pulling this layer.
          release();
          reasons.push(`${peer.id}: not found`);
          continue;
        }
        throw new SwarmError('unavailable', `status ${String(response.statusCode)}`);
      } catch (cause) {
        release();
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

/** Ranks peers by failures for this blob, then any failure, then load, then proximity. */
function selectPeer(peers: Iterable<Peer>, digest: Digest): Peer | undefined {
  const cost = (peer: Peer): readonly number[] => [
    peer.failures.get(digest) ?? 0,
    Number(peer.hasFailed),
    peer.inFlight,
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

function poolOf({ addr, tls, verify }: ImagePeer): HttpPool {
  return HttpPool.peer(addr, {
    tls,
    verify,
    connectTimeout: CONNECT_TIMEOUT_MS,
    connections: CONNECTIONS_MAX,
    headersTimeout: HEADERS_TIMEOUT_MS,
    bodyTimeout: BODY_TIMEOUT_MS,
  });
}
