import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';

/** The part of `oidc-provider` that is used here. The package has no types. */
interface Provider {
  callback(): (request: IncomingMessage, response: ServerResponse) => void;
  interactionDetails(
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<{ params: { scope: string } }>;
  interactionFinished(request: IncomingMessage, response: ServerResponse, result: object): Promise<void>;
  readonly Grant: new (grant: object) => { addOIDCScope(scope: string): void; save(): Promise<string> };
}

type ProviderClass = new (issuer: string, configuration: object) => Provider;

const CLIENT = { clientId: 'skep', clientSecret: 'client-secret_of-the-test' };
const KEY = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' });

/** A real OpenID Connect provider on loopback. It requires PKCE, and rotates refresh tokens. */
export class TestProvider {
  /** The claims of the enabled accounts, by subject. */
  readonly accounts = new Map<string, Readonly<Record<string, unknown>>>();
  /** Paths that respond with this status instead. */
  readonly failing = new Map<string, number>();
  /** The paths of all requests. */
  readonly requests: string[] = [];
  readonly issuer: string;
  readonly #server: Server;
  readonly #provider: Provider;

  static async start(consoleOrigins: readonly string[]): Promise<TestProvider> {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new TestProvider(server, consoleOrigins);
  }

  private constructor(server: Server, consoleOrigins: readonly string[]) {
    this.#server = server;
    // For browsers, `localhost` is another site than the console's `127.0.0.1`.
    this.issuer = `http://localhost:${String((server.address() as AddressInfo).port)}`;
    const library = createRequire(import.meta.url)('oidc-provider') as { default: ProviderClass };
    this.#provider = new library.default(this.issuer, this.#configuration(consoleOrigins));
    const handle = this.#provider.callback();
    server.on('request', (request, response) => {
      const url = new URL(request.url ?? '', this.issuer);
      this.requests.push(url.pathname);
      const status = this.failing.get(url.pathname);
      if (status !== undefined) {
        response.writeHead(status).end();
      } else if (url.pathname.startsWith('/interaction/')) {
        void this.#interact(request, response, url.searchParams.get('account'));
      } else {
        handle(request, response);
      }
    });
  }

  /** The settings with which a cluster gets refresh tokens from this provider. */
  get settings(): typeof CLIENT & { issuer: string; promptsForConsent: boolean } {
    return { ...CLIENT, issuer: this.issuer, promptsForConsent: true };
  }

  /** Signs in like a new browser. Returns the query with which the provider redirects to the console. */
  async authorize(authorizationUrl: string, subject: string): Promise<string> {
    const cookies = new Map<string, string>();
    let url = new URL(authorizationUrl);
    while (url.origin === this.issuer) {
      if (url.pathname.startsWith('/interaction/')) {
        url.searchParams.set('account', subject);
      }
      const cookie = [...cookies.values()].join('; ');
      const response = await fetch(url, { redirect: 'manual', headers: { cookie } });
      for (const [pair = ''] of response.headers.getSetCookie().map((line) => line.split(';'))) {
        cookies.set(pair.split('=')[0] ?? '', pair);
      }
      const location = response.headers.get('location');
      if (location === null) {
        throw new Error(`the provider did not redirect: ${await response.text()}`);
      }
      url = new URL(location, url);
    }
    return url.search;
  }

  async stop(): Promise<void> {
    this.#server.close().closeAllConnections();
    await once(this.#server, 'close');
  }

  async #interact(
    request: IncomingMessage,
    response: ServerResponse,
    accountId: string | null,
  ): Promise<void> {
    if (accountId === null) {
      response.setHeader('content-type', 'text/html');
      response.end(
        '<link rel="icon" href="data:,"><form><label>Account <input name="account"></label><button>Continue</button></form>',
      );
      return;
    }
    if (!this.accounts.has(accountId)) {
      const denial = { error: 'access_denied', error_description: 'no such account' };
      return this.#provider.interactionFinished(request, response, denial);
    }
    const { params } = await this.#provider.interactionDetails(request, response);
    const grant = new this.#provider.Grant({ accountId, clientId: CLIENT.clientId });
    grant.addOIDCScope(params.scope);
    const result = { login: { accountId }, consent: { grantId: await grant.save() } };
    return this.#provider.interactionFinished(request, response, result);
  }

  #configuration(consoleOrigins: readonly string[]): object {
    const lifetimes = ['AccessToken', 'Grant', 'IdToken', 'Interaction', 'RefreshToken', 'Session'];
    return {
      clients: [
        {
          client_id: CLIENT.clientId,
          client_secret: CLIENT.clientSecret,
          grant_types: ['authorization_code', 'refresh_token'],
          redirect_uris: consoleOrigins.map((origin) => `${origin}/login/sso`),
        },
      ],
      jwks: { keys: [KEY] },
      cookies: { keys: ['cookie key of the test'] },
      claims: { profile: ['preferred_username'], email: ['email', 'email_verified'], groups: ['groups'] },
      pkce: { required: () => true },
      rotateRefreshToken: true,
      ttl: Object.fromEntries(lifetimes.map((name) => [name, 3600])),
      // The built-in pages load a font from the internet.
      features: { devInteractions: { enabled: false } },
      renderError: (context: { body: unknown }, out: unknown) => {
        context.body = JSON.stringify(out);
      },
      findAccount: (_context: unknown, sub: string) => {
        const claims = this.accounts.get(sub);
        return claims === undefined ? undefined : { accountId: sub, claims: () => ({ ...claims, sub }) };
      },
    };
  }
}
