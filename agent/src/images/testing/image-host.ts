import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { processTimers } from '@skep/io/timers';
import { ImageStore, loadImages, type StoredImage } from '@skep/oci';
import { buildArchive, buildImage } from '@skep/oci/testing';
import { pino } from 'pino';

import type { NodeTls } from '../../cluster/identity-store.ts';
import { ImageExchange } from '../../engine/image/image-exchange.ts';
import { EventBus } from '../../engine/state/event-bus.ts';
import { PeerImageServer } from '../peer-image-server.ts';

const log = pino({ level: 'silent' });

/** An image store with its peer image server on loopback. */
export class ImageHost {
  readonly nodeId: string;
  readonly tls: NodeTls;
  readonly store: ImageStore;
  readonly exchange: ImageExchange;
  readonly #root: string;
  readonly #cleanups: (() => Promise<void>)[] = [];
  #imageServer: PeerImageServer | undefined;
  addr = '';

  private constructor(nodeId: string, tls: NodeTls, { root, store }: { root: string; store: ImageStore }) {
    this.nodeId = nodeId;
    this.tls = tls;
    this.store = store;
    this.exchange = new ImageExchange({ images: store, events: new EventBus(log) });
    this.#root = root;
  }

  static async open(nodeId: string, tls: NodeTls, bytesPerSecond = 0): Promise<ImageHost> {
    const root = await mkdtemp(join(tmpdir(), `skep-${nodeId}-`));
    const host = new ImageHost(nodeId, tls, { root, store: await ImageStore.open(join(root, 'images')) });
    const server = new PeerImageServer(tls, {
      images: host.exchange,
      bytesPerSecond,
      timers: processTimers,
      nowMs: () => Date.now(),
      log,
    });
    host.#imageServer = server;
    host.addr = `127.0.0.1:${String(await server.listen(0, '127.0.0.1'))}`;
    host.#cleanups.push(() => server.close());
    return host;
  }

  /** Loads an image with incompressible layers of these sizes. */
  async load(name: string, layerBytes: readonly number[]): Promise<StoredImage> {
    const image = buildImage({
      layers: layerBytes.map((size, index) => [
        { path: `layer-${String(index)}`, type: 'file', content: randomBytes(size) },
      ]),
    });
    const [loaded] = await loadImages({
      store: this.store,
      archive: Readable.from([buildArchive(image, [name])]),
      scratchRoot: this.#root,
      platform: { os: 'linux', architecture: 'amd64' },
    });
    if (loaded === undefined) {
      throw new Error('no image was loaded');
    }
    return loaded.image;
  }

  renew(tls: NodeTls): void {
    this.#imageServer?.setCertificate(tls);
  }

  /** Opens a proxy to the server that fails permanently after `bytesMax` bytes. */
  async openProxy(bytesMax: number): Promise<FailingProxy> {
    const proxy = new FailingProxy(this.addr, bytesMax);
    this.#cleanups.push(() => proxy.close());
    await proxy.open();
    return proxy;
  }

  async close(): Promise<void> {
    for (const close of this.#cleanups.reverse()) {
      await close();
    }
    await this.store.close();
    await rm(this.#root, { recursive: true, force: true });
  }
}

/** TCP proxy that drops all connections once it has relayed `bytesMax` bytes from the target. */
export class FailingProxy {
  readonly #target: string;
  readonly #bytesMax: number;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  addr = '';
  /** Bytes received from the server. */
  bytes = 0;

  constructor(target: string, bytesMax: number) {
    this.#target = target;
    this.#bytesMax = bytesMax;
    this.#server = createServer((socket) => {
      this.#pass(socket);
    });
  }

  async open(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#server.listen(0, '127.0.0.1', resolve);
    });
    this.addr = `127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  async close(): Promise<void> {
    this.#break();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #pass(socket: Socket): void {
    if (this.bytes >= this.#bytesMax) {
      socket.destroy();
      return;
    }
    const [host = '', port] = this.#target.split(':');
    const upstream = connect(Number(port), host);
    for (const each of [socket, upstream]) {
      this.#sockets.add(each);
      each.on('error', () => undefined);
      each.on('close', () => {
        socket.destroy();
        upstream.destroy();
      });
    }
    socket.pipe(upstream);
    upstream.on('data', (chunk) => {
      this.bytes += chunk.length;
      if (this.bytes >= this.#bytesMax) {
        this.#break();
      } else if (!socket.write(chunk)) {
        upstream.pause();
        socket.once('drain', () => upstream.resume());
      }
    });
  }

  #break(): void {
    this.#sockets.forEach((socket) => socket.destroy());
    this.#sockets.clear();
  }
}
