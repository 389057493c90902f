import { syncBuiltinESMExports } from 'node:module';
import tls from 'node:tls';

import { isRecord } from '@skep/kernel';

/**
 * Adds the system's CA certificates to those bundled with Node.js, for private CAs and TLS-inspecting proxies. They take
 * 5 MB, and connections within the cluster do not use them, so the first connection that does reads them. Node.js has no
 * hook for that, and libraries open connections too, so this wraps the two functions that all of them call.
 */
export function trustSystemCas(): void {
  const { connect, getCACertificates } = tls;
  let isLoaded = false;
  const load = (): void => {
    if (!isLoaded) {
      tls.setDefaultCACertificates([
        ...new Set([...getCACertificates('default'), ...getCACertificates('system')]),
      ]);
      isLoaded = true;
    }
  };
  tls.connect = (...args: unknown[]) => {
    if (!args.some(needsNoDefaultCas)) {
      load();
    }
    return Reflect.apply(connect, tls, args) as tls.TLSSocket;
  };
  tls.getCACertificates = (type) => {
    load();
    return getCACertificates(type);
  };
  syncBuiltinESMExports();
}

const needsNoDefaultCas = (options: unknown): boolean =>
  isRecord(options) && (Boolean(options['ca']) || options['rejectUnauthorized'] === false);
