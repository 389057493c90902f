import 'reflect-metadata';

import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';

import type { CertificateNetwork } from '@skep/controlplane/certificates';
import { DEFAULT_EGRESS } from '@skep/controlplane/notifications';
import type { UsageHistory } from '@skep/controlplane/usage-history';
import { until } from '@skep/kernel/testing';
import type { Role } from '@skep/model';
import { pino } from 'pino';
import WebSocket from 'ws';

import { createClient, type Client, type HttpResponse, type Problem } from '@skep/contract';
import { ComposeReader } from '@skep/controlplane/stacks';
import { SwarmError, defined, tryParseJson, type Timers } from '@skep/kernel';

import { ApiServer } from '../src/api-server.ts';
import { readConfig, type ManagerConfig } from '../src/core/config.ts';
import { historyCipherOf } from '../src/history/cluster-cipher.ts';
import { Database } from '../src/history/database.ts';
import { Projector } from '../src/history/projector.ts';
import type { FakeManager } from './fake-cluster.ts';

export interface TestResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  readonly json: unknown;
}

export interface RequestOptions {
  readonly body?: unknown;
  /** Body that is sent without JSON encoding. */
  readonly raw?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface TestApiServerOptions {
  readonly database?: Database;
  readonly config?: Partial<ManagerConfig>;
  /** Initial usage history. */
  readonly usageHistory?: UsageHistory;
  readonly usageDir?: string;
  readonly timers?: Timers;
  /** By default, no domain has a DNS record and no CA is reachable. */
  readonly certificateNetwork?: CertificateNetwork;
}

const offline = (): Promise<never> => Promise.reject(new Error('tests have no internet access'));
const OFFLINE_NETWORK: CertificateNetwork = {
  probe: () => Promise.resolve([]),
  openAccount: offline,
  renewalInfo: offline,
  challengeName: offline,
  updateRecord: offline,
  testDnsApi: () => Promise.resolve(),
  isPublished: offline,
};

/** Shared by all servers in this process, because starting its worker thread costs more than starting a server. */
class SharedComposeReader extends ComposeReader {
  override close(): Promise<void> {
    return Promise.resolve();
  }
}

const composeReader = new SharedComposeReader(pino({ level: 'silent' }));

/** A manager's API server on an ephemeral port, over a fake control plane. */
export class TestApiServer {
  readonly dir = mkdtempSync(join(tmpdir(), 'skep-edge-'));
  readonly logLines: string[] = [];
  readonly edge: ApiServer;
  readonly manager: FakeManager;
  readonly projector: Projector;
  readonly config: ManagerConfig;
  readonly #options: TestApiServerOptions;

  constructor(manager: FakeManager, options: TestApiServerOptions = {}) {
    this.manager = manager;
    this.#options = options;
    this.config = {
      ...readConfig(
        [
          `--data-root=${this.dir}/data`,
          `--run-root=${this.dir}/run`,
          '--advertise-addr=127.0.0.1',
          '--api-addr=127.0.0.1:0',
          `--hostname=${manager.name}`,
        ],
        {},
      ),
      ...options.config,
    };
    const sink = new Writable({
      write: (chunk: Buffer, _encoding, done) => {
        this.logLines.push(chunk.toString());
        done();
      },
    });
    const logger = pino({ level: 'debug' }, sink);
    const database =
      options.database ?? new Database({ mode: 'off', url: undefined, dataDir: '', runDir: '', logger });
    this.projector = new Projector({
      source: manager,
      database,
      clusterId: () => manager.cluster.clusterId,
      cipher: () => historyCipherOf(manager),
      logger,
    });
    this.edge = new ApiServer({
      controlPlane: manager,
      config: this.config,
      database,
      projector: this.projector,
      clock: { nowMs: () => Date.now(), monotonicMs: () => performance.now() },
      logger,
      randomBytes: (count) => randomBytes(count),
      usageHistory: options.usageHistory,
      usageDir: options.usageDir,
      timers: options.timers,
      certificateNetwork: options.certificateNetwork ?? OFFLINE_NETWORK,
      ssoEgress: { ...DEFAULT_EGRESS, isBlocked: (host) => !['127.0.0.1', 'localhost'].includes(host) },
      composeReader,
    });
  }

  static async start(manager: FakeManager, options: TestApiServerOptions = {}): Promise<TestApiServer> {
    const server = new TestApiServer(manager, options);
    await server.edge.start();
    if (server.#options.database !== undefined) {
      server.projector.start();
    }
    return server;
  }

  get origin(): string {
    return `http://127.0.0.1:${String(this.edge.port)}`;
  }

  async stop(): Promise<void> {
    await this.edge.stop();
    await this.projector.stop();
    rmSync(this.dir, { recursive: true, force: true });
    this.manager.packages.clear();
  }

  async request(method: string, path: string, options: RequestOptions = {}): Promise<TestResponse> {
    const body = options.raw ?? (options.body === undefined ? undefined : JSON.stringify(options.body));
    const response = await fetch(
      this.origin + path,
      defined({
        method,
        headers: { ...options.headers },
        redirect: 'manual',
        body,
      }),
    );
    const text = await response.text();
    return { status: response.status, headers: response.headers, text, json: tryParseJson(text) };
  }

  problem(response: TestResponse): Problem {
    return response.json as Problem;
  }

  /** Creates an API token with the given role. */
  async token(role: Role = 'admin'): Promise<string> {
    const created = await this.local().call('createToken', {
      body: { name: `${role}-${randomBytes(4).toString('hex')}`, role, days: 1 },
    });
    return created.token;
  }

  async bearer(role: Role = 'admin'): Promise<Record<string, string>> {
    return { authorization: `Bearer ${await this.token(role)}` };
  }

  /** Returns a typed client on the local socket, which authenticates as root of this host. */
  local(headers: Readonly<Record<string, string>> = {}): Client {
    return createClient((request) => sendOverSocket(this.config.socketPath, request), headers);
  }

  /** Returns a typed client over TCP. */
  client(headers: Readonly<Record<string, string>>): Client {
    return createClient(async (request) => {
      const response = await fetch(
        this.origin + request.path,
        defined({
          method: request.method,
          headers: request.headers,
          body: request.body,
        }),
      );
      return { status: response.status, body: await response.text() };
    }, headers);
  }

  socket(path: string, headers: Readonly<Record<string, string>>, protocol?: string): TestSocket {
    return new TestSocket(`ws://127.0.0.1:${String(this.edge.port)}/api/v1${path}`, headers, protocol);
  }
}

interface SocketRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}

export async function sendOverSocket(socketPath: string, request: SocketRequest): Promise<HttpResponse> {
  const { request: httpRequest } = await import('node:http');
  return new Promise((resolve, reject) => {
    const { method, path, headers, body } = request;
    const sent = httpRequest({ socketPath, method, path, headers }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => {
        resolve({ status: response.statusCode ?? 0, body: Buffer.concat(chunks).toString() });
      });
    });
    sent.on('error', (error) => {
      reject(new SwarmError('unavailable', error.message));
    });
    sent.end(body);
  });
}

export type Frame = Record<string, unknown> & { readonly t: string };

/** WebSocket client that records the frames it receives. */
export class TestSocket {
  readonly ws: WebSocket;
  readonly frames: Frame[] = [];
  readonly binary: Buffer[] = [];
  closeCode: number | undefined;
  refusal: { status: number; body: string } | undefined;

  constructor(url: string, headers: Readonly<Record<string, string>>, protocol?: string) {
    this.ws = new WebSocket(url, protocol === undefined ? [] : [protocol], { headers: { ...headers } });
    this.ws.on('message', (data: Buffer, isBinary) => {
      if (isBinary) {
        this.binary.push(data);
      } else {
        this.frames.push(JSON.parse(data.toString()) as Frame);
      }
    });
    this.ws.on('close', (code) => {
      this.closeCode = code;
    });
    this.ws.on('error', () => undefined);
    this.ws.on('unexpected-response', (_request, response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => {
        this.refusal = { status: response.statusCode ?? 0, body: Buffer.concat(chunks).toString() };
      });
    });
  }

  async open(): Promise<this> {
    await until('the socket is open', () => this.ws.readyState === WebSocket.OPEN);
    return this;
  }

  send(frame: unknown): void {
    this.ws.send(frame instanceof Uint8Array ? frame : JSON.stringify(frame));
  }

  /** Waits for the first frame of type `t` at or after index `from`. */
  async frame(t: string, from = 0): Promise<Frame> {
    await until(`a frame ${t}`, () => this.frames.slice(from).some((frame) => frame.t === t));
    return this.frames.slice(from).find((frame) => frame.t === t)!;
  }
}
