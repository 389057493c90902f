import { allPages, type Client, type DomainView } from '@skep/contract';
import { isSwarmError } from '@skep/kernel';
import { hostMatches, routesOf, type Service } from '@skep/model';
import type { Reason } from '@skep/reasons';

/** Returns no domains if the manager is too old for them, or has no leader. The diagnosis reports the latter itself. */
async function listDomains(client: Client, service?: string): Promise<readonly DomainView[]> {
  try {
    return await allPages((query) =>
      client.call('listDomains', { query: { ...query, ...(service && { service }) } }),
    );
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
    return [];
  }
}

/** Keeps one finding per cause. Certificates are left out, because their own view has the cause of a failure. */
export function routeFindingsOf(domains: readonly Pick<DomainView, 'routeId' | 'problems'>[]): Reason[] {
  const problems = domains.flatMap(({ routeId, problems: all }) =>
    all
      .filter(({ code }) => !code.startsWith('certificate.'))
      .map(({ code, params = {} }) => [`${code} ${params['node'] ?? routeId}`, { code, params }] as const),
  );
  return [...new Map<string, Reason>(problems.toReversed()).values()].toReversed();
}

/** Returns the problems of a service's routes and of the proxy. */
export async function serviceRouteProblems(client: Client, { id, spec }: Service): Promise<Reason[]> {
  return routesOf(spec).length === 0 ? [] : routeFindingsOf(await listDomains(client, id));
}

/** Returns the problems of the routes of a host name or domain, or undefined if it has none. */
export async function domainRouteProblems(client: Client, name: string): Promise<Reason[] | undefined> {
  const text = name.toLowerCase();
  const all = await listDomains(client);
  const exact = all.filter(({ domain, host }) => domain === text || host === text);
  const domains = exact.length > 0 ? exact : all.filter(({ host }) => hostMatches(host, text));
  return domains.length === 0 ? undefined : routeFindingsOf(domains);
}
