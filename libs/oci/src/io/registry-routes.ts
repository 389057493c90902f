import { Agent, Pool, ProxyAgent, buildConnector, errors, type Dispatcher } from 'undici';

import { parseProxy, proxyFor, withoutCredentials } from '@skep/io/proxy';
import { guardLoopback } from './loopback-guard.ts';
import { trustedAuthorities, type RegistryConfig } from './registry-config.ts';

const CONNECTIONS_MAX = 8;
const CONNECT_TIMEOUT_MS = 10_000;
/** Node tries the addresses of a name one after the other; each but the last has this long to answer. */
const ADDRESS_TIMEOUT_MS = { hasty: 300, patient: 5_000 };
const PATIENT_TIMEOUT_MS = 30_000;

/** How a host's certificate is looked at. */
interface CertificateChecks {
  readonly rejectUnauthorized?: boolean;
  readonly ca?: string[];
}

/** The ways to one registry, and to the storage and token service it sends us on to: straight, or through a proxy. */
export class RegistryRoutes {
  readonly #config: RegistryConfig;
  readonly #checks: CertificateChecks;
  readonly #direct: Agent;
  readonly #proxied = new Map<string, ProxyAgent>();

  /** `host` is the registry or mirror whose authorities count; certificates are not looked at when it `isInsecure`. */
  constructor(host: string, config: RegistryConfig, isInsecure: boolean) {
    this.#config = config;
    this.#checks = { ...authoritiesOf(host, config), ...(isInsecure ? { rejectUnauthorized: false } : {}) };
    this.#direct = new Agent({
      connections: CONNECTIONS_MAX,
      connect: guardLoopback(host, patientConnector(this.#checks)),
    });
  }

  /** What carries requests to `url`. @throws SwarmError `invalid_argument` when its proxy's address is none. */
  to(url: string): Dispatcher {
    const address = proxyFor(new URL(url), this.#config.proxies ?? {});
    if (address === undefined) {
      return this.#direct;
    }
    let agent = this.#proxied.get(address);
    if (agent === undefined) {
      agent = this.#through(address);
      this.#proxied.set(address, agent);
    }
    return agent;
  }

  /** The proxy on the way to `url`, as it may be shown. */
  proxyOf(url: string): string | undefined {
    const address = proxyFor(new URL(url), this.#config.proxies ?? {});
    return address === undefined ? undefined : withoutCredentials(address.trim());
  }

  async close(): Promise<void> {
    await Promise.all([this.#direct, ...this.#proxied.values()].map((agent) => agent.destroy()));
  }

  #through(address: string): ProxyAgent {
    const proxy = parseProxy(address);
    if (!proxy.ok) {
      throw proxy.error;
    }
    return new ProxyAgent({
      uri: proxy.value.href,
      connections: CONNECTIONS_MAX,
      // The proxy must connect first, and its own line may be slow.
      clientFactory: (origin, options) =>
        new Pool(origin, { ...options, headersTimeout: PATIENT_TIMEOUT_MS }),
      requestTls: { timeout: CONNECT_TIMEOUT_MS, ...this.#checks },
      proxyTls: {
        timeout: CONNECT_TIMEOUT_MS,
        autoSelectFamilyAttemptTimeout: ADDRESS_TIMEOUT_MS.patient,
        ...authoritiesOf(proxy.value.host, this.#config),
      },
    });
  }
}

/**
 * Connects to the first address of a name that answers. First all have little time, so that an IPv6 that leads nowhere
 * costs nothing; when none was that fast, each gets what a slow line or a lost packet takes.
 */
function patientConnector(checks: CertificateChecks): buildConnector.connector {
  const within = (timeout: number, autoSelectFamilyAttemptTimeout: number): buildConnector.connector =>
    buildConnector({ ...checks, timeout, autoSelectFamilyAttemptTimeout });
  const hasty = within(CONNECT_TIMEOUT_MS, ADDRESS_TIMEOUT_MS.hasty);
  const patient = within(PATIENT_TIMEOUT_MS, ADDRESS_TIMEOUT_MS.patient);
  return (target, callback) => {
    hasty(target, (...outcome) => {
      const [error] = outcome;
      // Only with a cause was it one address after the other; else all the time was used up.
      if (error instanceof errors.ConnectTimeoutError && error.cause !== undefined) {
        patient(target, callback);
      } else {
        callback(...outcome);
      }
    });
  };
}

function authoritiesOf(host: string, config: RegistryConfig): CertificateChecks {
  const ca = trustedAuthorities(host, config);
  return ca === undefined ? {} : { ca: [...ca] };
}
