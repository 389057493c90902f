// Follows the example of docs/route-options.md with oauth2-proxy and a real OpenID Connect provider.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createRequire } from 'node:module';
import { join } from 'node:path';

import { afterAll, expect, onTestFinished, test } from 'vitest';

import { reservePort } from '@skep/kernel/testing';

import { owner } from './testing/assignments.ts';
import { SiteFixture } from './testing/site-fixture.ts';
import { fetchVia, type WebResponse } from './testing/web-client.ts';

const { default: Provider } = createRequire(import.meta.url)('oidc-provider') as {
  default: new (issuer: string, configuration: object) => { callback: () => RequestListener };
};
const FETCH_PROGRAM = join(import.meta.dirname, '../../../tools/fetch-program.ts');

const site = new SiteFixture(await reservePort(), await reservePort());
const [issuerPort, authPort] = [await reservePort(), await reservePort()];
const issuer = `http://127.0.0.1:${issuerPort}`;
afterAll(() => site.remove());

/** oauth2-proxy exits if the provider does not listen when it starts. */
async function startProvider(): Promise<void> {
  const provider = new Provider(issuer, {
    clients: [
      { client_id: 'app', client_secret: 'secret', redirect_uris: ['https://app.test/oauth2/callback'] },
    ],
    ttl: { Interaction: 600, Session: 600, Grant: 600, AccessToken: 600, IdToken: 600 },
    claims: { email: ['email'] },
    findAccount: (_context: unknown, sub: string) => ({
      accountId: sub,
      claims: () => ({ sub, email: sub }),
    }),
  });
  const server = createServer(provider.callback()).listen(issuerPort, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
}

function startOauth2Proxy() {
  const program = execFileSync(process.execPath, [FETCH_PROGRAM, 'oauth2-proxy'], {
    encoding: 'utf8',
  }).trim();
  const child = spawn(
    program,
    [
      ...[`--http-address=127.0.0.1:${authPort}`, '--provider=oidc', `--oidc-issuer-url=${issuer}`],
      ...['--client-id=app', '--client-secret=secret', `--cookie-secret=${'s'.repeat(32)}`],
      ...['--email-domain=example.com', '--code-challenge-method=S256', '--upstream=static://202'],
      ...['--reverse-proxy', '--set-xauthrequest', '--skip-provider-button'],
    ],
    { stdio: ['ignore', 'ignore', 'inherit'] },
  );
  onTestFinished(() => void child.kill());
  return child;
}

/** Keeps cookies by host, and follows redirects. */
class Browser {
  url = new URL('https://app.test');
  readonly #jars = new Map<string, Map<string, string>>();

  async open(target: string, body?: string): Promise<WebResponse> {
    this.url = new URL(target, this.url);
    const { host, href, origin } = this.url;
    const jar = this.#jars.get(host) ?? new Map<string, string>();
    this.#jars.set(host, jar);
    const headers = {
      cookie: [...jar.values()].join('; '),
      'content-type': 'application/x-www-form-urlencoded',
      'x-auth-request-email': 'forged@example.com',
    };
    const response = await fetchVia(origin === issuer ? issuerPort : site.ports.httpsPort, href, {
      headers,
      ...(body !== undefined && { body }),
    });
    for (const cookie of response.headers['set-cookie'] ?? []) {
      jar.set(cookie.replace(/=.*/, ''), cookie.replace(/;.*/, ''));
    }
    return response.headers.location === undefined ? response : this.open(response.headers.location);
  }

  async signIn(target: string, email: string): Promise<WebResponse> {
    await this.open(target);
    expect(this.url.origin).toBe(issuer);
    await this.open('', `prompt=login&login=${email}&password=any`);
    return this.open('', 'prompt=consent');
  }
}

test('a user signs in, returns to the requested page, and is locked out when oauth2-proxy stops', async () => {
  await startProvider();
  const oauth2Proxy = startOauth2Proxy();
  await site.apply([
    owner('auth', { '': 'app.test/oauth2', '.port': String(authPort) }),
    owner('app', {
      '': 'app.test',
      '.port': await site.serve((req, res) =>
        res.end(`${String(req.headers['x-auth-request-email'])} ${req.url}`),
      ),
      '.forward-auth': 'app.test/oauth2',
      '.forward-auth-path': '/',
      '.forward-auth-headers': 'X-Auth-Request-User, X-Auth-Request-Email',
    }),
  ]);
  await expect
    .poll(async () => (await site.get('https://app.test/ping')).status, { timeout: 30_000 })
    .toBe(302);

  const ann = new Browser();
  expect((await ann.signIn('/Orders?page=2', 'ann@example.com')).body).toBe('ann@example.com /Orders?page=2');
  expect((await ann.open('/cart', 'item=1')).body).toBe('ann@example.com /cart');
  expect((await new Browser().signIn('/', 'eve@example.org')).status).toBe(403);

  oauth2Proxy.kill();
  await once(oauth2Proxy, 'exit');
  expect((await ann.open('/cart')).status).toBe(503);
});
