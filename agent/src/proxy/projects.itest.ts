import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';

import { afterAll, describe, expect, test, vi } from 'vitest';

import { reservePort } from '@skep/kernel/testing';
import type { WireProxy, WireRoutes } from '@skep/wire';

import { projectTags, taggedAddress } from '../network/state/isolation.ts';
import { assignment, endpoint, owner } from './testing/assignments.ts';
import { ProxyFixture, selfSigned } from './testing/proxy-fixture.ts';
import { fetchVia } from './testing/web-client.ts';

/** Tests which projects the proxy admits. Each client has the address that the host's rules would give a container. */
const fixture = new ProxyFixture();
const [httpPort, httpsPort, appPort, tlsPort] = [
  await reservePort(),
  await reservePort(),
  await reservePort(),
  await reservePort(),
];
const { chainPem: cert, keyPem: key } = selfSigned('task', 'task').bundle;
const servers = [
  createServer((req, res) => res.end(req.headers['x-forwarded-for'])).listen(appPort, '127.0.0.1'),
  createTlsServer({ cert, key }, (_req, res) => res.end()).listen(tlsPort, '127.0.0.1'),
];
for (const server of servers) {
  server.on('upgrade', (_req, socket: Socket) => {
    socket
      .on('error', () => undefined)
      .on('end', () => socket.destroy())
      .resume();
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: chat\r\n\r\n');
  });
}
const projects = ['red', 'blue'];
const addressOf = (project: string): string => taggedAddress(projectTags(projects).get(project) ?? 0);

function site(host: string, access: WireRoutes['access'], labels = {}): WireRoutes {
  const routes = owner(host, { '': host, '.port': String(appPort), '.allow-http': 'true', ...labels });
  return access === undefined ? routes : { ...routes, access };
}

const SITES = [
  site('plain.test', undefined),
  site('red.test', { project: 'red' }),
  site('*.wild.test', { project: 'red' }),
  site('shared.test', { project: 'red', allowProjects: ['blue'] }),
  site('open.test', { project: 'red', allowProjects: ['*'] }),
  site(
    'guarded.test',
    { project: 'blue' },
    { '.forward-auth': 'shared.test', '.forward-auth-path': '/check' },
  ),
  site('borrower.test', { project: 'blue' }, { '.forward-auth': 'red.test', '.forward-auth-path': '/check' }),
];
const VAULT = {
  ...owner('vault', { '': 'vault.test', '.port': String(tlsPort), '.protocol': 'passthrough' }),
  access: { project: 'red' },
};

async function apply(settings: Partial<WireProxy>, owners: readonly WireRoutes[]): Promise<void> {
  await fixture.apply(
    assignment({
      settings: { httpPort, httpsPort, trustedProxies: [], ...settings },
      owners,
      projects,
      certificates: [selfSigned('all', '*.test', '*.wild.test')],
      endpoints: owners.map(({ id }) => endpoint(id, '127.0.0.1')),
    }),
  );
  expect([fixture.conditions, fixture.warnings]).toEqual([[], []]);
}

const get = (url: string, from: string) =>
  fetchVia(url.startsWith('https') ? httpsPort : httpPort, url, { from });

/** Returns the projects that get a response. `unknown` has a tag that this node does not know. */
async function admitted(url: string): Promise<string> {
  const results = ['default', 'red', 'blue', 'unknown'].map(async (project) => {
    const response = await get(url, addressOf(project)).catch(() => undefined);
    return response?.status === 200 ? [project] : [];
  });
  return (await Promise.all(results)).flat().join(' ');
}

afterAll(async () => {
  await fixture.remove();
  servers.forEach((server) => server.close().closeAllConnections());
});

describe.each([
  ['by default', {}, SITES],
  ['with a passthrough route', {}, [...SITES, VAULT]],
  ['with load balancers on the loopback', { proxyProtocolFrom: ['127.64.0.0/10'] }, [...SITES, VAULT]],
])('%s', (_title, settings, owners) => {
  test.each(['http', 'https'])(
    'a domain admits its project, listed projects and outside clients over %s',
    async (scheme) => {
      await apply(settings, owners);
      for (const [target, expected] of Object.entries({
        'plain.test': 'default',
        'red.test': 'red',
        'RED.test./%61//b': 'red',
        'a.wild.test': 'red',
        'shared.test': 'red blue',
        'open.test': 'default red blue unknown',
        'guarded.test': 'blue',
        'borrower.test': '',
      })) {
        expect(await admitted(`${scheme}://${target}`), target).toBe(expected);
      }
      expect(await get(`${scheme}://red.test`, '127.0.4.1')).toMatchObject({
        status: 200,
        body: '127.0.4.1',
      });
      expect(await get(`${scheme}://red.test`, addressOf('red'))).toMatchObject({ body: '127.0.0.1' });
      expect((await get(`${scheme}://red.test`, addressOf('blue'))).body).toContain(
        'skep.network.allow-projects',
      );
      expect(await admitted('https://vault.test')).toBe(owners.includes(VAULT) ? 'red' : '');
    },
  );
});

test.each([
  ['the running worker', {}],
  ['an earlier worker', { trustedProxies: ['10.0.0.0/8'] }],
])(
  'a removed project loses its open connections in %s, and other clients keep theirs',
  async (_title, settings) => {
    const owners = (allowProjects: string[]): WireRoutes[] => [
      site('shared.test', { project: 'red', allowProjects }),
      site('blue.test', { project: 'blue' }),
      { ...VAULT, access: { project: 'red', allowProjects } },
    ];
    await apply({}, owners(['blue']));
    const open = new Set<string>();
    const sockets: Socket[] = [];
    for (const client of ['red', 'blue', 'outside']) {
      const targets = [
        'http shared',
        'https shared',
        'https vault',
        ...(client === 'blue' ? ['http blue'] : []),
      ];
      for (const [scheme, name] of targets.map((each) => each.split(' '))) {
        const [title, host] = [`${client} ${String(scheme)} ${String(name)}`, `${String(name)}.test`];
        const localAddress = client === 'outside' ? '127.0.4.1' : addressOf(client);
        const plain = connect({
          host: '127.0.0.1',
          port: scheme === 'http' ? httpPort : httpsPort,
          localAddress,
        });
        const socket =
          scheme === 'http'
            ? plain
            : connectTls({ socket: plain, servername: host, rejectUnauthorized: false });
        socket.write(`GET / HTTP/1.1\r\nHost: ${host}\r\nConnection: upgrade\r\nUpgrade: chat\r\n\r\n`);
        expect(String(await once(socket, 'data')), title).toContain('101');
        open.add(title);
        sockets.push(socket.on('error', () => undefined).on('close', () => open.delete(title)));
      }
    }
    const kept = [...open].filter((title) => !/^blue .* (?:shared|vault)$/.test(title));
    await apply(settings, owners([]));
    await vi.waitFor(() => expect([...open]).toEqual(kept), 10_000);
    sockets.forEach((socket) => socket.destroy());
  },
);
