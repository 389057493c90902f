import { getCACertificates, setDefaultCACertificates } from 'node:tls';

/**
 * Adds the system's CA certificates to those bundled with Node.js, for private CAs and TLS-inspecting proxies. Reads
 * them once.
 */
export function trustSystemCas(): void {
  setDefaultCACertificates([...new Set([...getCACertificates('default'), ...getCACertificates('system')])]);
}
