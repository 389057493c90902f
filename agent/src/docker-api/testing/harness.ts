import { mkdtemp, rm } from 'node:fs/promises';
import { request, type IncomingHttpHeaders } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { tryParseJson } from '@skep/kernel';
import { pino } from 'pino';

import type { DockerApiContext } from '../context.ts';
import { DockerApiServer } from '../server.ts';
import { ClusterApi, NODE_ID } from './cluster-api.ts';
import { FakeEngine } from './fake-engine.ts';
import { FakeNetworks } from './fake-networks.ts';
import { FakeNode } from './fake-node.ts';

export interface ApiResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly bytes: Buffer;
  readonly text: string;
  /** The parsed body, or undefined if it is not JSON. */
  // oxlint-disable-next-line typescript/no-explicit-any -- tests read whatever Docker's JSON holds
  readonly json: any;
}

export interface CallOptions {
  readonly body?: unknown;
  /** The response may never end: return its status and headers without the body. */
  readonly isEndless?: boolean;
  /** Sent without JSON encoding. */
  readonly raw?: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Runs a Docker API server on fakes, with its socket in a temporary directory. */
export class Harness {
  readonly engine = new FakeEngine();
  readonly networks = new FakeNetworks();
  readonly swarm = new ClusterApi();
  readonly node = new FakeNode(NODE_ID);
  readonly context: DockerApiContext;
  readonly socketPath: string;
  readonly #directory: string;
  readonly #server: DockerApiServer;

  private constructor(directory: string) {
    this.#directory = directory;
    this.socketPath = join(directory, 'docker.sock');
    this.context = {
      engine: this.engine,
      networks: this.networks,
      swarm: this.swarm,
      node: this.node,
      log: pino({ level: 'silent' }),
      buildHistoryDirectory: join(directory, 'build-history'),
      versions: { product: '0.1.0' },
      labels: { rack: '7', gpu: '' },
      proxies: { https: 'http://me:secret@proxy:3128', none: 'registry.lan' },
    };
    this.#server = new DockerApiServer(this.context);
  }

  static async start(): Promise<Harness> {
    const directory = await mkdtemp(join(tmpdir(), 'skep-docker-api-'));
    const harness = new Harness(directory);
    await harness.#server.listen(harness.socketPath, { mode: 0o600 });
    return harness;
  }

  async stop(): Promise<void> {
    await this.#server.close();
    await rm(this.#directory, { recursive: true, force: true });
  }

  /** Makes this node the manager of a swarm. */
  async makeManager(): Promise<void> {
    await this.node.init({});
  }

  call(method: string, path: string, options: CallOptions = {}): Promise<ApiResponse> {
    const body = options.raw ?? (options.body === undefined ? undefined : JSON.stringify(options.body));
    return new Promise((resolve, reject) => {
      const outgoing = request(
        {
          socketPath: this.socketPath,
          method,
          path,
          headers: {
            ...(body === undefined
              ? {}
              : { 'content-type': 'application/json', 'content-length': String(Buffer.byteLength(body)) }),
            ...options.headers,
          },
          agent: false,
        },
        (incoming) => {
          const chunks: Buffer[] = [];
          incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
          const finish = (): void => {
            const bytes = Buffer.concat(chunks);
            const text = bytes.toString('utf8');
            resolve({
              status: incoming.statusCode ?? 0,
              headers: incoming.headers,
              bytes,
              text,
              json: tryParseJson(text),
            });
          };
          incoming.on('end', finish);
          incoming.on('error', reject);
          if (options.isEndless === true) {
            finish();
          }
        },
      );
      outgoing.on('error', reject);
      outgoing.end(body);
    });
  }
}
