import { readFileSync } from 'node:fs';

import type { Logger } from 'pino';

import { parseResolvConf, type ResolverConfig } from './resolv-conf.ts';

const MAX_AGE_MS = 5000;

/** Caches the host's resolver configuration for a few seconds, because DHCP and VPNs change it. */
export class HostResolvers {
  readonly #logger: Logger;
  #last: { readonly config: ResolverConfig; readonly readAtMs: number } | undefined;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  read(): ResolverConfig {
    const nowMs = performance.now();
    if (this.#last === undefined || nowMs - this.#last.readAtMs > MAX_AGE_MS) {
      this.#last = { config: parseResolvConf(this.#text()), readAtMs: nowMs };
    }
    return this.#last.config;
  }

  #text(): string {
    try {
      return readFileSync('/etc/resolv.conf', 'utf8');
    } catch (err) {
      this.#logger.warn({ err }, 'failed to read the resolver configuration of the host');
      return '';
    }
  }
}
