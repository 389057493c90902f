import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { Agent, request as httpsRequest } from 'node:https';
import { connect as connectSocket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect as connectTls, type TLSSocket } from 'node:tls';

import { vi } from 'vitest';

import type { HttpRequest, HttpResponse, ResponseOf } from '@skep/contract';
import { present } from '@skep/kernel';
import { must, mustCall, waitUntil, type Host } from '@skep/lab';

import type { LabFixture } from '../integration/lab-fixture.ts';
import { EVENTUALLY, get } from './sample-cluster.ts';
import { writeUpgradePackage } from './upgrade-package.ts';

export const ROLES = ['viewer', 'operator', 'deployer', 'admin'] as const;
export const PASSWORD = 'correct horse battery';
/** An HTTP server on the loopback interface of h1. */
const HTTP_ADDRESS = '127.0.0.1:8099';
export const GIT_URL = `http://${HTTP_ADDRESS}/cgi-bin/git/shop`;
const WEBHOOK_URL = `http://${HTTP_ADDRESS}/cgi-bin/webhook`;

export interface LabResponse extends HttpResponse {
  readonly cookie: string | undefined;
}

/** Client environment for the current manager on h1: a route to its TLS port, input files and local servers. */
export class ClientLab {
  readonly fixture: LabFixture;
  readonly #agent = new Agent({ keepAlive: true, timeout: 2_000 });
  #relay: ChildProcess | undefined;
  #ca = '';

  constructor(fixture: LabFixture) {
    this.fixture = fixture;
    this.#agent.createConnection = () => this.connect();
  }

  get manager(): Host {
    return this.fixture.lab.host('h1');
  }

  get url(): string {
    return `https://${this.manager.paths.address}:8377`;
  }

  /** A compose file with one service that has no tasks. */
  get composeText(): string {
    return `services:\n  idle:\n    image: ${this.fixture.image}\n    deploy: {replicas: 0}\n`;
  }

  /** Starts a service on h1, without a constraint that would keep it there. */
  async startOnManager(name: string, flags: string): Promise<void> {
    const { fixture } = this;
    await fixture.dockerOk('h1', 'node update --availability pause h2');
    const create = `service create --quiet --name ${name} --update-monitor 1ms --stop-signal KILL ${flags}`;
    await fixture.dockerOk('h1', create, fixture.image, 'sleep', '9999');
    await fixture.dockerOk('h1', 'node update --availability active h2');
  }

  /** Runs `work` while swarmd on h2 does not respond, so that an operation that involves it cannot finish. */
  async withFrozenWorker<T>(work: () => Promise<T>): Promise<T> {
    const { pid } = present(this.fixture.lab.host('h2').agent, 'swarmd on h2');
    process.kill(pid, 'SIGSTOP');
    try {
      return await work();
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  }

  /** The body of a build with one instruction and an empty context. */
  buildRequest(instruction: string): Buffer {
    const options = { tags: [], dockerfileText: `FROM ${this.fixture.image}\n${instruction}\n` };
    return Buffer.concat([Buffer.from(`${JSON.stringify(options)}\n`), Buffer.alloc(1024)]);
  }

  /** Waits for a build in a state, and returns its ID. */
  buildId(state: 'running' | 'complete'): Promise<string> {
    return vi.waitFor(async () => {
      const { items } = (await get(this.manager, '/api/v1/builds')) as ResponseOf<'listBuilds'>;
      return present(
        items.find((item) => item.state === state),
        `${state} build`,
      ).id;
    }, EVENTUALLY);
  }

  /** Path of a file in a directory that is removed with the lab. */
  file(name: string): string {
    return join(this.fixture.lab.paths.root, 'clients', name);
  }

  /** Call once h1 is a manager. */
  async start(): Promise<void> {
    await this.#writeFiles();
    await must(this.manager.enter(['busybox', 'httpd', '-p', HTTP_ADDRESS, '-h', this.file('')]));
    // Deployers use the git server on the loopback interface.
    await mustCall(this.manager.paths.apiSocket, {
      method: 'PATCH',
      path: '/api/v1/cluster',
      body: { restrictLoopback: false },
    });
    this.#ca = ((await get(this.manager, '/api/v1/cluster')) as ResponseOf<'getCluster'>).ca.certificatePem;
    // This process is outside the lab's network, and every caller on the manager's own socket is an administrator.
    const socat = [
      'socat',
      `UNIX-LISTEN:${this.file('api.sock')},fork`,
      `TCP:${new URL(this.url).host},nodelay`,
    ];
    const [program = '', ...args] = this.fixture.lab.client(socat);
    this.#relay = spawn(program, args, { stdio: 'ignore' });
    await waitUntil('socat listens', () => existsSync(this.file('api.sock')), {
      timeoutMs: EVENTUALLY.timeout,
    });
  }

  stop(): void {
    this.#agent.destroy();
    this.#relay?.kill();
  }

  /** Opens a TLS connection to the API of h1. */
  connect(): TLSSocket {
    const socket = connectSocket(this.file('api.sock'));
    return connectTls({ socket, ca: this.#ca, host: this.manager.paths.address });
  }

  send({ method, path, headers, body }: HttpRequest): Promise<LabResponse> {
    return new Promise((resolve, reject) => {
      const length = body === undefined ? {} : { 'content-length': Buffer.byteLength(body) };
      const options = { method, headers: { ...headers, ...length }, agent: this.#agent };
      const request = httpsRequest(this.url + path, options, (response) => {
        const cookie = response.headers['set-cookie']?.[0]?.split(';')[0];
        resolve(
          text(response).then((content) => ({ status: response.statusCode ?? 0, body: content, cookie })),
        );
      });
      request.on('error', reject).end(body);
    });
  }

  async #writeFiles(): Promise<void> {
    for (const folder of ['cgi-bin', 'shop/templates', 'image', 'backups']) {
      mkdirSync(this.file(folder), { recursive: true });
    }
    await must(['chown', 'skep', this.file('backups')]);
    const files = {
      'cgi-bin/git': `#!/bin/sh\nGIT_PROJECT_ROOT=${this.file('')} GIT_HTTP_EXPORT_ALL=1 exec git http-backend\n`,
      'cgi-bin/webhook': `#!/bin/sh\nhead -c "$CONTENT_LENGTH" >/dev/null\nprintf 'Status: 200 OK\\r\\n\\r\\nok'\n`,
      'shop/compose.yaml': this.composeText,
      'shop/templates/idle.yaml': this.composeText,
      'image/Dockerfile': `FROM ${this.fixture.image}\nLABEL built=yes\n`,
      'webhook-url': WEBHOOK_URL,
      passphrase: PASSWORD,
      value: 'one',
      'next-value': 'two',
    };
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(this.file(name), content, { mode: 0o755 });
    }
    writeUpgradePackage(this.file(''));
    const certificate = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own.internal';
    await must([
      'openssl',
      ...certificate.split(' '),
      '-addext',
      'subjectAltName=DNS:own.internal',
      '-keyout',
      this.file('key.pem'),
      '-out',
      this.file('cert.pem'),
    ]);
    const git = ['git', '-C', this.file('shop'), '-c', 'user.name=Ann', '-c', 'user.email=ann@example.com'];
    await must([...git, 'init', '--initial-branch=main']);
    await must([...git, 'add', '.']);
    await must([...git, 'commit', '--no-gpg-sign', '--message', 'Add the shop']);
  }
}
