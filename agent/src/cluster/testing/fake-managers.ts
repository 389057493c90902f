import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import { createServer as createTcpServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { encodeFrame, toWireError, type RpcClient } from '@skep/wire';
import { WebSocketServer } from 'ws';

import type { NodeTls } from '../identity-store.ts';
import { managerClient } from '../manager-client.ts';

/** Returns a responder that fails every request with `error`. */
export const refusing = (error: Error) => (): object => ({ t: 'refused', error: toWireError(error) });

/** Fake manager endpoints on loopback that require a node certificate. */
export class FakeManagers {
  readonly tls: NodeTls;
  readonly #folder = mkdtempSync(join(tmpdir(), 'skep-ports-'));
  readonly #cleanups: (() => void)[] = [];

  constructor() {
    const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
    const subject = ['-subj', '/O=c1/OU=swarm-manager/CN=n1'];
    this.#openssl('req', '-x509', ...curve, '-keyout', 'ca.key', '-out', 'ca.pem', '-subj', '/CN=ca');
    this.#openssl('req', ...curve, '-keyout', 'node.key', '-out', 'node.csr', ...subject);
    const signed = ['-CA', 'ca.pem', '-CAkey', 'ca.key', '-CAcreateserial', '-out', 'node.pem'];
    this.#openssl('x509', '-req', '-in', 'node.csr', ...signed);
    const read = (name: string): string => readFileSync(join(this.#folder, name), 'utf8');
    this.tls = { certificatePem: read('node.pem'), keyPem: read('node.key'), caPem: read('ca.pem') };
  }

  /** Starts a manager that serves only `path`, and returns its address. */
  open(path: string, respond: (frame: Buffer) => object | undefined): Promise<string> {
    const { certificatePem: cert, keyPem: key, caPem: ca } = this.tls;
    const server = createServer({
      cert,
      key,
      ca,
      requestCert: true,
      rejectUnauthorized: path !== '/ca/join',
    });
    const sockets = new WebSocketServer({ noServer: true });
    server.on('upgrade', (request, stream, head) => {
      if (request.url?.split('?')[0] !== path) {
        stream.end('HTTP/1.1 404 Not Found\r\nconnection: close\r\n\r\n');
        return;
      }
      sockets.handleUpgrade(request, stream, head, (socket) => {
        socket.on('message', (frame: Buffer) => {
          const response = respond(frame);
          if (response !== undefined) {
            socket.send(encodeFrame(response));
          }
        });
      });
    });
    this.#cleanups.push(() => {
      sockets.clients.forEach((socket) => {
        socket.terminate();
      });
    });
    return this.#listen(server);
  }

  client(...addrs: readonly string[]): RpcClient {
    const managers = addrs.map((addr) => ({ addr }));
    return managerClient(
      () => ({ managers }),
      () => Promise.resolve(this.tls),
    );
  }

  /** Starts a server that closes every connection. */
  openBroken(): Promise<string> {
    return this.#listen(createTcpServer((socket) => socket.destroy()));
  }

  close(): void {
    this.#cleanups.forEach((close) => {
      close();
    });
    rmSync(this.#folder, { recursive: true });
  }

  async #listen(server: Server): Promise<string> {
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', resolve);
    });
    this.#cleanups.push(() => server.close());
    return `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  }

  #openssl(...args: readonly string[]): void {
    execFileSync('openssl', args, { cwd: this.#folder, stdio: 'ignore' });
  }
}
