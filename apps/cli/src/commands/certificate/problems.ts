import type { CertificateView, Client } from '@skep/contract';
import { claimedDomainsOf, hostMatches, routesOf, type Service } from '@skep/model';
import { certificateProblem, type Reason } from '@skep/reasons';

import { ignoreMissingEndpoint } from '../../connection/errors.ts';

/** Returns the certificates that domains use. Older managers have none. */
export async function usedCertificates(client: Client): Promise<CertificateView[]> {
  const page = await client.call('listCertificates', {}).catch(ignoreMissingEndpoint);
  return page?.items.filter(({ usedBy }) => usedBy !== undefined) ?? [];
}

function problemsOf(certificates: readonly CertificateView[]): Reason[] {
  return certificates.flatMap((certificate) => certificateProblem(certificate) ?? []);
}

export async function serviceCertificateProblems(client: Client, { spec }: Service): Promise<Reason[]> {
  const domains = routesOf(spec).flatMap(claimedDomainsOf);
  const certificates = domains.length === 0 ? [] : await usedCertificates(client);
  return problemsOf(certificates.filter(({ usedBy }) => domains.some(({ host }) => usedBy?.includes(host))));
}

/** Returns the problems of the certificate for a host name, or undefined if no domain with TLS matches it. */
export async function domainProblems(client: Client, name: string): Promise<Reason[] | undefined> {
  const host = name.toLowerCase();
  const certificates = await usedCertificates(client);
  const certificate =
    certificates.find(({ usedBy }) => usedBy?.includes(host)) ??
    certificates.find(({ usedBy }) => usedBy?.some((pattern) => hostMatches(pattern, host)));
  return certificate && problemsOf([certificate]);
}
