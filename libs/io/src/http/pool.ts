import { defined, unwrap } from '@skep/kernel';
// The bundles contain only these parts of undici. tools/bundle.mjs lists them.
import {
  Agent,
  Pool,
  ProxyAgent,
  buildConnector,
  errors,
  type Dispatcher,
  type request,
  type upgrade,
} from 'undici';

import { parseProxy, proxyFor, withoutCredentials, type ProxySettings } from './proxy.ts';

const CONNECT_TIMEOUT_MS = 10_000;
const SLOW_CONNECT_TIMEOUT_MS = 30_000;
/** Node tries the addresses of a name in sequence. Each but the last has this long to respond. */
const ADDRESS_TIMEOUT_MS = 300;
const SLOW_ADDRESS_TIMEOUT_MS = 5_000;

export type PoolResponse = Dispatcher.ResponseData;
type RequestOptions = Omit<NonNullable<Parameters<typeof request<null>>[1]>, 'dispatcher'>;
type UpgradeOptions = Omit<NonNullable<Parameters<typeof upgrade>[1]>, 'dispatcher'>;
type Connector = buildConnector.connector;

/** 0 disables a timeout. The default of both is 5 minutes. */
interface Timeouts {
  readonly headersTimeout?: number;
  /** The longest time between two chunks of a response body. */
  readonly bodyTimeout?: number;
}

interface DirectOptions extends Timeouts {
  /** Sends all requests to this unix socket, whatever the host in their URL. */
  readonly socketPath?: string;
  /** PEM certificates that replace the CAs of the process. */
  readonly ca?: string | undefined;
}

interface RemoteOptions {
  /** Per origin. */
  readonly connections: number;
  readonly proxies: ProxySettings;
  /** PEM certificates that replace the CAs of the process, for servers and for the proxy at `host`. */
  readonly ca: readonly string[] | undefined;
  readonly proxyCa: (host: string) => readonly string[] | undefined;
  /** Skips the verification of server certificates, but not that of a proxy's. */
  readonly isInsecure: boolean;
  /** Runs before each direct connection, and prevents it by throwing. */
  readonly checkHost: (hostname: string) => Promise<void>;
}

/** An HTTP client with persistent connections. It does not follow redirects or read the environment. */
export class HttpPool {
  readonly #direct: Dispatcher;
  readonly #remote: RemoteOptions | undefined;
  readonly #proxied = new Map<string, ProxyAgent>();

  private constructor(direct: Dispatcher, remote?: RemoteOptions) {
    this.#direct = direct;
    this.#remote = remote;
  }

  /** For Skep's own APIs, on a unix socket or over TCP. */
  static direct({ socketPath, ca, ...timeouts }: DirectOptions): HttpPool {
    return new HttpPool(new Agent({ ...timeouts, connect: defined({ socketPath, ca }) }));
  }

  /** For servers outside the cluster, which may be behind a proxy or a slow link. */
  static remote(options: RemoteOptions): HttpPool {
    const connect = retryingSlowly(tlsOf(options));
    const checked: Connector = (target, callback) => {
      options
        .checkHost(target.hostname)
        .then(() => connect(target, callback))
        .catch((error: unknown) => callback(error as Error, null));
    };
    return new HttpPool(new Agent({ connections: options.connections, connect: checked }), options);
  }

  /** The caller must read or dump the response body. @throws SwarmError `invalid_argument` for an invalid proxy URL. */
  async request(url: string, options: RequestOptions = {}): Promise<PoolResponse> {
    return this.#dispatcherFor(url).request({
      ...options,
      ...targetOf(url),
      method: options.method ?? 'GET',
    });
  }

  async upgrade(url: string, options: UpgradeOptions): Promise<Dispatcher.UpgradeData> {
    return this.#dispatcherFor(url).upgrade({ ...options, ...targetOf(url) });
  }

  /** Returns the proxy for `url` without its credentials, for error messages. */
  proxyOf(url: string): string | undefined {
    const address = proxyFor(new URL(url), this.#remote?.proxies ?? {});
    return address === undefined ? undefined : withoutCredentials(address.trim());
  }

  /** Waits for the pending requests, then closes all connections. */
  async close(): Promise<void> {
    await Promise.all([this.#direct, ...this.#proxied.values()].map((each) => each.close()));
  }

  /** Aborts the pending requests and closes all connections. */
  async destroy(): Promise<void> {
    await Promise.all([this.#direct, ...this.#proxied.values()].map((each) => each.destroy()));
  }

  #dispatcherFor(url: string): Dispatcher {
    const remote = this.#remote;
    const address = remote && proxyFor(new URL(url), remote.proxies);
    if (remote === undefined || address === undefined) {
      return this.#direct;
    }
    const agent = this.#proxied.get(address) ?? proxyAgent(unwrap(parseProxy(address)), remote);
    this.#proxied.set(address, agent);
    return agent;
  }
}

function targetOf(url: string): { readonly origin: string; readonly path: string } {
  const { origin, pathname, search } = new URL(url);
  return { origin, path: pathname + search };
}

interface TlsOptions {
  readonly ca?: string[];
  readonly rejectUnauthorized?: boolean;
}

function tlsOf({ ca, isInsecure }: Pick<RemoteOptions, 'ca' | 'isInsecure'>): TlsOptions {
  return defined({ ca: ca && [...ca], rejectUnauthorized: isInsecure ? false : undefined });
}

function proxyAgent(proxy: URL, options: RemoteOptions): ProxyAgent {
  return new ProxyAgent({
    uri: proxy.href,
    connections: options.connections,
    // The proxy responds to CONNECT only after it has connected, and its own link may be slow.
    clientFactory: (origin, rest) => new Pool(origin, { ...rest, headersTimeout: SLOW_CONNECT_TIMEOUT_MS }),
    requestTls: { timeout: CONNECT_TIMEOUT_MS, ...tlsOf(options) },
    proxyTls: {
      timeout: CONNECT_TIMEOUT_MS,
      autoSelectFamilyAttemptTimeout: SLOW_ADDRESS_TIMEOUT_MS,
      ...tlsOf({ ca: options.proxyCa(proxy.host), isInsecure: false }),
    },
  });
}

/**
 * Connects to the first address of a name that responds. The first round has short timeouts, so a broken IPv6 route costs
 * little. The second round allows for a slow link or a lost packet.
 */
function retryingSlowly(tls: TlsOptions): Connector {
  const connector = (timeout: number, autoSelectFamilyAttemptTimeout: number): Connector =>
    buildConnector({ ...tls, timeout, autoSelectFamilyAttemptTimeout });
  const fast = connector(CONNECT_TIMEOUT_MS, ADDRESS_TIMEOUT_MS);
  const slow = connector(SLOW_CONNECT_TIMEOUT_MS, SLOW_ADDRESS_TIMEOUT_MS);
  return (target, callback) => {
    fast(target, (...outcome) => {
      const [error] = outcome;
      // With a cause, each address timed out in turn. Without one, the overall timeout expired.
      if (error instanceof errors.ConnectTimeoutError && error.cause !== undefined) {
        slow(target, callback);
      } else {
        callback(...outcome);
      }
    });
  };
}
