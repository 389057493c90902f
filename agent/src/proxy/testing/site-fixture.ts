import { createServer, type RequestListener, type Server } from 'node:http';

import { expect } from 'vitest';

import { reservePort } from '@skep/kernel/testing';
import type { WireRoutes } from '@skep/wire';

import type { ProxyAssignment } from '../plan/proxy-input.ts';
import { assignment, endpoint } from './assignments.ts';
import { ProxyFixture, selfSigned } from './proxy-fixture.ts';
import { fetchVia, type WebRequest, type WebResponse } from './web-client.ts';

export const TRUSTED_PROXY = '127.0.3.1';

/** A real proxy for `*.test`, in which every service has one task on 127.0.0.1. */
export class SiteFixture {
  readonly proxy = new ProxyFixture();
  readonly ports: Readonly<Record<'httpPort' | 'httpsPort', number>>;
  readonly #certificates = [selfSigned('all', '*.test')];
  readonly #servers: Server[] = [];

  constructor(httpPort: number, httpsPort: number) {
    this.ports = { httpPort, httpsPort };
  }

  /** Starts a task and returns its port. */
  async serve(listener: RequestListener): Promise<string> {
    const port = await reservePort();
    this.#servers.push(createServer({ maxHeaderSize: 200_000 }, listener).listen(port, '127.0.0.1'));
    return String(port);
  }

  /** Replaces the routes, and checks that this needs no reload. */
  async apply(owners: readonly WireRoutes[], parts: Partial<ProxyAssignment> = {}): Promise<void> {
    const { proxy } = this;
    const before = await proxy.api.workerPid();
    await proxy.apply(
      assignment({
        settings: { ...this.ports, trustedProxies: [`${TRUSTED_PROXY}/32`], acmeThumbprint: 'thumb' },
        owners,
        certificates: this.#certificates,
        endpoints: owners.map(({ id }) => endpoint(id, '127.0.0.1')),
        ...parts,
      }),
    );
    expect([proxy.conditions, proxy.warnings]).toEqual([[], []]);
    expect([undefined, await proxy.api.workerPid()]).toContain(before);
  }

  readonly get = (url: string, options?: WebRequest): Promise<WebResponse> =>
    fetchVia(url.startsWith('https') ? this.ports.httpsPort : this.ports.httpPort, url, options);

  async remove(): Promise<void> {
    await this.proxy.remove();
    this.#servers.forEach((server) => server.close().closeAllConnections());
  }
}
