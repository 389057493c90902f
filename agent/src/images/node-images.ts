import type { Logger } from 'pino';
import { isLocalAddress } from '../network/kernel/local-address.ts';

import { Mutex } from '@skep/io/concurrency';
import { sleep } from '@skep/io/timers';
import { SwarmError, errorMessage, poll, isSwarmError, type Timers } from '@skep/kernel';
import { MEDIA_TYPES } from '@skep/oci';
import type { AgentMessage, ImageSource, RpcResponse } from '@skep/wire';

import type { MembershipState, NodeTls } from '../cluster/identity-store.ts';
import { managerClient } from '../cluster/manager-client.ts';
import type { EventApi } from '../engine/api/engine-api.ts';
import type { PullOptions, PullResult } from '../engine/api/image-api.ts';
import type {
  ClusterImages,
  ImageAtNodes,
  ImageNeeds,
  ResolvedImage,
  SharedImages,
} from '../engine/api/shared-images.ts';
import { ImageLocator } from './image-locator.ts';
import { ImageReporter } from './image-reporter.ts';
import { sourceNode } from './node-identity.ts';
import { obtainImage } from './obtain-image.ts';
import { PeerImageServer, type NodeRoute } from './peer-image-server.ts';

/** Interval at which the server picks up a renewed certificate or retries listening. */
const CHECK_MS = 30_000;

/** Bounds a caller's wait. A new leader has received the reports of all nodes by then. */
const WAITS_MAX = 10;

/** Obtains an image from peers or from its registry. `pull` performs the registry pull. */
export type ObtainImage = (
  image: string,
  pull: () => Promise<PullResult>,
  options?: Pick<PullOptions, 'onProgress' | 'signal'>,
) => Promise<PullResult>;

type Options = Pick<PullOptions, 'onProgress' | 'signal'>;

interface LocatedImage {
  readonly image: string;
  readonly manifest: string;
  readonly sources: readonly ImageSource[];
}

export interface NodeImagesOptions {
  readonly engine: { readonly shared: SharedImages; readonly events: Pick<EventApi, 'subscribe'> };
  /** 0 disables serving images to peers. */
  readonly port: number;
  /** 0 means unlimited. */
  readonly bytesPerSecond: number;
  readonly state: () => Pick<MembershipState, 'advertiseAddr' | 'managers'>;
  readonly identity: () => Promise<NodeTls>;
  /** Served on the same port as the images. */
  readonly routes?: readonly NodeRoute[];
  readonly timers: Timers;
  readonly nowMs: () => number;
  readonly log: Logger;
}

/**
 * Image sharing for one cluster membership: reports this node's images to the managers, serves them to peers and pulls
 * from peers.
 */
export class NodeImages implements ClusterImages {
  readonly #options: NodeImagesOptions;
  #reporter: ImageReporter | undefined;
  #listener: { readonly server: PeerImageServer; readonly host: string; readonly port: number } | undefined;
  readonly #opening = new Mutex();
  #isRunning = false;
  #hasWarned = false;
  #unsubscribe: () => void = () => undefined;
  #stopChecks: () => void = () => undefined;

  constructor(options: NodeImagesOptions) {
    this.#options = options;
  }

  /** `send` delivers a message to the managers. */
  start(send: (message: AgentMessage) => void): void {
    const { engine, timers, nowMs } = this.#options;
    this.#isRunning = true;
    const reporter = new ImageReporter({
      images: () => engine.shared.list(),
      port: () => this.#listener?.port,
      send,
      timers,
      nowMs,
    });
    this.#reporter = reporter;
    this.#unsubscribe = engine.events.subscribe(({ kind }) => {
      if (kind === 'image') {
        reporter.changed();
      }
    });
    engine.shared.join(this);
    this.#ensureServer();
    this.#stopChecks = poll(timers, CHECK_MS, () => {
      this.#ensureServer();
    });
  }

  async stop(): Promise<void> {
    if (!this.#isRunning) {
      return;
    }
    this.#isRunning = false;
    this.#unsubscribe();
    this.#stopChecks();
    this.#reporter?.disconnected();
    this.#options.engine.shared.join(undefined);
    await this.#opening.idle();
    await this.#listener?.server.close();
    this.#listener = undefined;
  }

  connected(): void {
    // The advertised address may have changed.
    this.#ensureServer();
    this.#reporter?.connected();
  }

  disconnected(): void {
    this.#reporter?.disconnected();
  }

  /** The port on which other nodes reach this one; undefined if it is turned off or could not be opened. */
  async listeningPort(): Promise<number | undefined> {
    await this.#opening.idle();
    return this.#listener?.port;
  }

  /** Pulls from the source that the leader chooses. */
  readonly obtain: ObtainImage = (image, pull, options = {}) => this.#obtain(image, pull, options);

  async pullFromPeers(image: string, options: Options, cause: unknown): Promise<PullResult> {
    const pull = (): Promise<never> =>
      Promise.reject(cause instanceof Error ? cause : new Error(String(cause)));
    try {
      return await this.#obtain(image, pull, options, { cause });
    } catch (error) {
      // Callers of a pull expect the registry's error.
      throw isSwarmError(error, 'not_found') ? cause : error;
    }
  }

  async flushed(): Promise<void> {
    await this.#reporter?.flushed();
  }

  async resolve(image: string): Promise<ResolvedImage | undefined> {
    const locator = this.#newLocator();
    try {
      let named = await locator.call('resolveImage', { image });
      for (let waits = 0; named?.t === 'wait' && waits < WAITS_MAX; waits += 1) {
        await this.#pause(named.afterMs);
        named = await locator.call('resolveImage', { image });
      }
      const digest = named?.t === 'named' ? named.manifest : undefined;
      if (digest === undefined) {
        return undefined;
      }
      const found = locator.call('findImage', { image, failedNodes: [], hasRegistryFailed: true });
      const described = await this.#describe(image, digest, found);
      return described ?? { digest, mediaType: MEDIA_TYPES.ociManifest, sizeBytes: 0, platforms: [] };
    } finally {
      locator.close();
    }
  }

  async needs(imageIds: readonly string[], isRequested = false): Promise<ImageNeeds | undefined> {
    const locator = this.#newLocator();
    try {
      const response = await locator.call('spareImages', { images: imageIds.slice(0, 10_000), isRequested });
      return (
        response && {
          spare: new Set(response.images),
          unneeded: new Set(response.unneeded),
          superseded: new Set(response.superseded),
        }
      );
    } finally {
      locator.close();
    }
  }

  async #obtain(
    image: string,
    pull: () => Promise<PullResult>,
    options: Options,
    registryFailure?: { readonly cause: unknown },
  ): Promise<PullResult> {
    const locator = this.#newLocator();
    let hasReportedWait = false;
    try {
      return await obtainImage(
        image,
        {
          locate: (request) => {
            if (options.signal?.aborted === true) {
              throw new SwarmError('cancelled', 'the transfer was cancelled');
            }
            return locator.call('findImage', request);
          },
          fetch: (manifest, sources, failed) => {
            const from = registryFailure === undefined ? '' : ', because the pull from the registry failed';
            options.onProgress?.({ id: '', status: `Pulling from other nodes in the cluster${from}` });
            return this.#fetch({ image, manifest, sources }, { ...options, failed });
          },
          pull,
          pause: (durationMs) => {
            if (!hasReportedWait) {
              hasReportedWait = true;
              options.onProgress?.({ id: '', status: 'Waiting for another node to pull the image' });
            }
            return this.#pause(durationMs);
          },
        },
        registryFailure,
      );
    } finally {
      // Report the image before closing the connection releases the pull lease, so that waiting nodes find it.
      void this.flushed().then(() => {
        locator.close();
      });
    }
  }

  async #describe(
    reference: string,
    manifest: string,
    found: Promise<RpcResponse<'findImage'> | undefined>,
  ): Promise<ResolvedImage | undefined> {
    try {
      const response = await found;
      if (response?.t !== 'nodes' || response.manifest !== manifest) {
        return undefined;
      }
      const image = { image: reference, manifest, sources: response.sources };
      return await this.#options.engine.shared.describe(await this.#withSourceNodes(image));
    } catch (error) {
      this.#options.log.debug(
        { image: reference, err: errorMessage(error) },
        'failed to resolve the image from other nodes',
      );
      return undefined;
    }
  }

  async #fetch(
    image: LocatedImage,
    options: Options & { readonly failed?: (nodeId: string) => void },
  ): Promise<PullResult> {
    const { engine, log, nowMs } = this.#options;
    const startMs = nowMs();
    const fetched = await engine.shared.fetch(await this.#withSourceNodes(image), options);
    log.info(
      { image: image.image, nodes: image.sources.map(({ nodeId }) => nodeId), durMs: nowMs() - startMs },
      'pulled image from other nodes',
    );
    return fetched;
  }

  async #withSourceNodes({ image, manifest, sources }: LocatedImage): Promise<ImageAtNodes> {
    const { identity, nowMs } = this.#options;
    const tls = await identity();
    return { reference: image, manifest, nodes: sources.map((source) => sourceNode(source, tls, nowMs)) };
  }

  #newLocator(): ImageLocator {
    const { state, identity } = this.#options;
    return new ImageLocator(managerClient(state, identity));
  }

  #pause(durationMs: number): Promise<void> {
    return sleep(durationMs, { timers: this.#options.timers });
  }

  /** Makes the server use the current certificate and roots. A server that is not listening reads them when it opens. */
  async reloadIdentity(): Promise<void> {
    await this.#opening.run(async () =>
      this.#listener?.server.setCertificate(await this.#options.identity()),
    );
  }

  /** Serialized, because an attempt may take longer than the check interval. */
  #ensureServer(): void {
    if (this.#options.port === 0) {
      return;
    }
    this.#opening
      .run(() => (this.#isRunning ? this.#openOrRenew() : undefined))
      .catch((error: unknown) => {
        const { port, log } = this.#options;
        log[this.#hasWarned ? 'debug' : 'warn'](
          { port, err: errorMessage(error) },
          'failed to open the image port; other nodes cannot pull images from this node',
        );
        this.#hasWarned = true;
      });
  }

  async #openOrRenew(): Promise<void> {
    const { identity, engine, port, state, bytesPerSecond, timers, nowMs, log, routes } = this.#options;
    const tls = await identity();
    const host = state().advertiseAddr;
    if (this.#listener?.host === host) {
      this.#listener.server.setCertificate(tls);
      return;
    }
    // The advertised address has changed.
    await this.#listener?.server.close();
    this.#listener = undefined;
    const server = new PeerImageServer(tls, {
      images: engine.shared,
      bytesPerSecond,
      timers,
      nowMs,
      log,
      routes,
    });
    // Behind NAT, it listens on all addresses.
    this.#listener = {
      server,
      host,
      port: await server.listen(port, isLocalAddress(host) ? host : undefined),
    };
    this.#hasWarned = false;
    this.#reporter?.changed();
  }
}
