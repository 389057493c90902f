import { HttpPool } from '@skep/io/http-pool';

import { guardLoopback } from './loopback-guard.ts';
import { trustedCas, type RegistryConfig } from './registry-config.ts';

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
