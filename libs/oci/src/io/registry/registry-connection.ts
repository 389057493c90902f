import type { Readable } from 'node:stream';
import { HttpPool } from '@skep/io/http-pool';
import { SwarmError, defined, isSwarmError } from '@skep/kernel';
import { describeConnectionFailure } from '../../core/connection-failure.ts';
import { guardLoopback } from './loopback-guard.ts';
import {
  DEFAULT_TIMEOUTS,
  RegistryRateLimits,
  retryOnRateLimit,
  type RegistryTimeouts,
} from './rate-limit.ts';
import { RegistryAuthenticator, type Credentials, type TokenFetch } from './registry-auth.ts';
import { isInsecureRegistry, registryHost, trustedCas, type RegistryConfig } from './registry-config.ts';
import { discard, headerOf, toError, type RegistryResponse } from './registry-response.ts';

const CONNECTIONS_MAX = 8;

/** Returns the connection pool for the registry or mirror at `host`, and for its storage and token services. */
export function registryPool(host: string, config: RegistryConfig, isInsecure: boolean): HttpPool {
  return HttpPool.remote({
    connections: CONNECTIONS_MAX,
    proxies: config.proxies ?? {},
    ca: trustedCas(host, config),
    proxyCa: (proxyHost) => trustedCas(proxyHost, config),
    isInsecure,
    checkHost: guardLoopback(host),
  });
}

const REDIRECTS_MAX = 5;
/** Idle timeout of a response body, after which the transfer is resumed. */
const BODY_TIMEOUT_MS = 60_000;

export type RegistryMethod = 'GET' | 'HEAD' | 'PUT' | 'POST' | 'PATCH' | 'DELETE';

export interface RegistryRequest {
  readonly method: RegistryMethod;
  /** A path that starts with `/v2/`, or an absolute URL from the registry. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Creates the body for each attempt. */
  readonly body?: () => Readable | Buffer | string;
  /** `repository:library/busybox:pull`. */
  readonly scope: string;
  readonly signal?: AbortSignal | undefined;
  /** Use the longer timeout, because the registry processes the body before it responds. */
  readonly isSlow?: boolean;
}

/** HTTP transport for one registry: scheme detection, redirects, authentication and rate limits. */
export class RegistryConnection {
  readonly domain: string;
  readonly #pool: HttpPool;
  readonly #isInsecure: boolean;
  readonly #caDirectory: string | undefined;
  readonly #authenticator: RegistryAuthenticator;
  readonly #anonymous = new Map<string, RegistryAuthenticator>();
  readonly #timeouts: RegistryTimeouts;
  readonly #rateLimits: RegistryRateLimits;
  /** Rate limits apply per account. */
  readonly #account: string;
  #baseUrl: Promise<string> | undefined;

  /** `base` is the URL of a mirror. Without it, connects to the registry of `domain`. */
  constructor(domain: string, config: RegistryConfig, credentials: Credentials, base?: string) {
    this.domain = domain;
    // A mirror's TLS settings are selected by its own host, not by the registry's.
    const host = base === undefined ? domain : new URL(base).host;
    this.#isInsecure = isInsecureRegistry(host, config.insecureRegistries ?? []);
    this.#pool = registryPool(host, config, this.#isInsecure);
    this.#caDirectory = config.certificateDirectory;
    this.#timeouts = { ...DEFAULT_TIMEOUTS, ...config.timeouts };
    this.#rateLimits = config.rateLimits ?? new RegistryRateLimits();
    this.#account = credentials.username ?? credentials.identityToken ?? credentials.registryToken ?? '';
    this.#authenticator = new RegistryAuthenticator(credentials, (request) => this.#fetchToken(request));
    this.#baseUrl = base === undefined ? undefined : Promise.resolve(base.replace(/(\/v2)?\/*$/, ''));
  }

  /** Sends a request, handling authentication challenges and redirects. Does not check the status. */
  async send(request: RegistryRequest): Promise<RegistryResponse> {
    const base = await this.#base(request.signal);
    let url = new URL(request.path.startsWith('/') ? `${base}${request.path}` : request.path, `${base}/`);
    const { origin } = url;
    for (let hop = 0; hop <= REDIRECTS_MAX; hop += 1) {
      const authenticator = url.origin === origin ? this.#authenticator : this.#anonymousAt(url.origin);
      const response = await this.#authorized(url.href, request, authenticator);
      const next = await redirectOf(response, url);
      if (next === undefined) {
        return response;
      }
      url = next;
    }
    throw new SwarmError('unavailable', `too many redirects from the registry ${this.domain}`);
  }

  /** Like {@link send}, but throws the registry's error unless the status is in `expected`. */
  async expect(
    request: RegistryRequest,
    expected: readonly number[],
    what: string,
  ): Promise<RegistryResponse> {
    const response = await this.send(request);
    if (expected.includes(response.status)) {
      return response;
    }
    throw await toError(response, what);
  }

  /** Closes all connections. The object must not be used afterwards. */
  async close(): Promise<void> {
    await this.#pool.destroy();
  }

  #base(signal: AbortSignal | undefined): Promise<string> {
    this.#baseUrl ??= this.#probe(signal).catch((error: unknown) => {
      this.#baseUrl = undefined;
      throw error;
    });
    return this.#baseUrl;
  }

  /** Tries HTTPS first, and plain HTTP only for an insecure registry. */
  async #probe(signal: AbortSignal | undefined): Promise<string> {
    const host = registryHost(this.domain);
    const candidates = this.#isInsecure ? [`https://${host}`, `http://${host}`] : [`https://${host}`];
    let lastError: unknown;
    for (const base of candidates) {
      try {
        await discard(
          await this.#sendWithRetry(`${base}/v2/`, { method: 'GET', path: '/v2/', scope: '', signal }, {}),
        );
        return base;
      } catch (error: unknown) {
        if (signal?.aborted === true || isSwarmError(error, 'resource_exhausted')) {
          throw error;
        }
        lastError = error;
      }
    }
    throw lastError;
  }

  /** Credentials are for the registry only. A redirect target gets at most a separate anonymous token. */
  #anonymousAt(origin: string): RegistryAuthenticator {
    const authenticator =
      this.#anonymous.get(origin) ?? new RegistryAuthenticator({}, (request) => this.#fetchToken(request));
    this.#anonymous.set(origin, authenticator);
    return authenticator;
  }

  /** Sends a request to one URL, and again after an authentication challenge. */
  async #authorized(
    url: string,
    request: RegistryRequest,
    authenticator: RegistryAuthenticator,
  ): Promise<RegistryResponse> {
    const send = (authorization: string | undefined): Promise<RegistryResponse> =>
      this.#sendWithRetry(url, request, {
        ...request.headers,
        ...(authorization === undefined ? {} : { authorization }),
      });
    const first = await send(authenticator.cachedHeader(request.scope));
    if (first.status !== 401) {
      return first;
    }
    const challenge = headerOf(first, 'www-authenticate') ?? '';
    await discard(first);
    const authorization = await authenticator.authorize(challenge, request.scope);
    if (authorization === undefined) {
      throw new SwarmError(
        'permission_denied',
        `pull access denied for ${this.domain}: the repository does not exist or requires credentials (docker login ${this.domain})`,
      );
    }
    return send(authorization);
  }

  /** Sends a request, and retries it after a short rate limit. */
  #sendWithRetry(
    url: string,
    request: RegistryRequest,
    headers: Record<string, string>,
  ): Promise<RegistryResponse> {
    return retryOnRateLimit({
      registry: this.domain,
      key: `${this.#account}@${new URL(url).host}`,
      signal: request.signal,
      send: () => this.#exchange(url, request, headers),
      rateLimits: this.#rateLimits,
      waitMaxMs: this.#timeouts.rateLimitWaitMs,
    });
  }

  async #exchange(
    url: string,
    request: RegistryRequest,
    headers: Record<string, string>,
  ): Promise<RegistryResponse> {
    try {
      const response = await this.#pool.request(
        url,
        defined({
          method: request.method,
          headersTimeout:
            request.isSlow === true ? this.#timeouts.uploadResponseMs : this.#timeouts.responseMs,
          bodyTimeout: BODY_TIMEOUT_MS,
          headers,
          body: request.body === undefined ? undefined : request.body(),
          signal: request.signal,
        }),
      );
      return { status: response.statusCode, headers: response.headers, body: response.body };
    } catch (cause) {
      if (request.signal?.aborted === true) {
        throw new SwarmError('cancelled', 'the transfer was cancelled', { cause });
      }
      if (isSwarmError(cause)) {
        throw cause;
      }
      throw this.#connectionError(url, cause);
    }
  }

  /** Returns the error for a failed connection to `url`, naming the proxy if one was used. */
  #connectionError(url: string, cause: unknown): SwarmError {
    const proxy = this.#pool.proxyOf(url);
    const reason = describeConnectionFailure(cause, {
      host: new URL(url).host,
      caDirectory: this.#caDirectory,
    });
    const hint = reason.includes('407') ? '; add USER:PASSWORD@ before the host in the proxy URL' : '';
    const via = proxy === undefined ? '' : ` through the proxy ${proxy}`;
    return new SwarmError('unavailable', `cannot reach the registry ${this.domain}${via}: ${reason}${hint}`, {
      cause,
    });
  }

  async #fetchToken(first: Parameters<TokenFetch>[0]): ReturnType<TokenFetch> {
    let request = first;
    for (let hop = 0; hop <= REDIRECTS_MAX; hop += 1) {
      const { url, method, headers, body } = request;
      const sent = { method, path: url, scope: '', ...(body === undefined ? {} : { body: () => body }) };
      const response = await this.#sendWithRetry(url, sent, headers);
      if (response.status === 429) {
        throw await toError(response, `the token service of ${this.domain}`);
      }
      const next = await redirectOf(response, new URL(url));
      if (next === undefined) {
        return { status: response.status, body: await response.body.text() };
      }
      // The header and the body hold credentials, which another origin must not receive.
      request =
        next.origin === new URL(url).origin
          ? { ...request, url: next.href }
          : { url: next.href, method: 'GET', headers: {} };
    }
    throw new SwarmError('unavailable', `too many redirects from the token service of ${this.domain}`);
  }
}

/** Returns the target of a redirect, and discards its body. */
async function redirectOf(response: RegistryResponse, from: URL): Promise<URL | undefined> {
  const location = headerOf(response, 'location');
  if (![301, 302, 303, 307, 308].includes(response.status) || location === undefined) {
    return undefined;
  }
  await discard(response);
  return new URL(location, from);
}
