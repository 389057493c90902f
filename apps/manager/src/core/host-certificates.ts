import { getCACertificates, setDefaultCACertificates } from 'node:tls';

/** Adds the host's certificate authorities to those bundled with Node, for PostgreSQL, S3, SMTP and webhooks. */
export function trustHostCertificates(): void {
  setDefaultCACertificates([...new Set([...getCACertificates('default'), ...getCACertificates('system')])]);
}
