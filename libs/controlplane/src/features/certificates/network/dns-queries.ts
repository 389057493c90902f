import { Resolver } from 'node:dns/promises';

import { isErrno } from '@skep/io/fs';
import type { ChallengeRecord } from '@skep/model';

import type { NetworkContext } from '../certificate-ports.ts';

const QUERY_OPTIONS = { timeout: 2000, tries: 2 } as const;
const CNAME_HOPS_MAX = 8;

/** Returns a resolver that queries `servers`, or those of the host. Like a CA, it ignores `/etc/hosts`. */
export function resolverFor(servers: readonly string[]): Resolver {
  const resolver = new Resolver(QUERY_OPTIONS);
  if (servers.length > 0) {
    resolver.setServers(servers);
  }
  return resolver;
}

/** Turns the responses "no such name" and "no such record" into an empty list. */
function noRecords(error: unknown): never[] {
  if (isErrno(error, 'ENOTFOUND') || isErrno(error, 'ENODATA')) {
    return [];
  }
  throw error;
}

/** Returns the A and AAAA records of a host. */
export async function addressesOf(host: string, resolver: Resolver): Promise<string[]> {
  const lookups = [resolver.resolve4(host), resolver.resolve6(host)];
  return (await Promise.all(lookups.map((lookup) => lookup.catch(noRecords)))).flat();
}

/** Follows CNAME records, with which a domain delegates its challenges to another zone. */
export async function challengeName(host: string, { settings }: NetworkContext): Promise<string> {
  const resolver = resolverFor(settings.resolvers);
  const base = host.replace(/^\*\./, '');
  let name = `_acme-challenge.${base}`;
  const [target] = await resolver.resolveCname(name).catch(noRecords);
  // A wildcard CNAME also matches the name. It is no delegation, and the TXT record will take precedence over it.
  const [wildcard] =
    target === undefined ? [] : await resolver.resolveCname(`_skep-check.${base}`).catch(noRecords);
  for (let next = target === wildcard ? undefined : target, hops = 0; next !== undefined; hops += 1) {
    // The name becomes input of a program.
    if (hops === CNAME_HOPS_MAX || !/^\w[\w.-]*$/.test(next)) {
      throw new Error(`the CNAME record of ${name} is invalid or part of a loop`);
    }
    name = next.toLowerCase();
    [next] = await resolver.resolveCname(name).catch(noRecords);
  }
  return name;
}

/** Returns the closest ancestor of a name that has an SOA record. */
export async function zoneOf(name: string, resolver: Resolver): Promise<string> {
  const labels = name.split('.');
  for (const zone of labels.map((_, index) => labels.slice(index).join('.'))) {
    const isAlias = (await resolver.resolveCname(zone).catch(noRecords)).length > 0;
    if (!isAlias && !Array.isArray(await resolver.resolveSoa(zone).catch(noRecords))) {
      return zone;
    }
  }
  throw new Error(`no DNS zone contains ${name}`);
}

/**
 * Checks the configured resolvers, or else the authoritative servers of the zone. The resolver of the host would cache
 * the absence of the record.
 */
export async function isPublished(
  { name, value }: ChallengeRecord,
  { settings }: NetworkContext,
): Promise<boolean> {
  const servers =
    settings.resolvers.length > 0
      ? settings.resolvers.map((each) => [each])
      : await authoritativeServers(name);
  const responses = await Promise.allSettled(
    servers.map((addresses) => resolverFor(addresses).resolveTxt(name).catch(noRecords)),
  );
  // A server that does not respond cannot give the CA a wrong response either.
  const answers = responses.flatMap((response) => (response.status === 'fulfilled' ? [response.value] : []));
  return answers.length > 0 && answers.every((records) => records.some((parts) => parts.join('') === value));
}

/** Returns the addresses of each name server of the zone that contains a name. */
async function authoritativeServers(name: string): Promise<string[][]> {
  const resolver = resolverFor([]);
  const hosts = await resolver.resolveNs(await zoneOf(name, resolver));
  const servers = await Promise.all(hosts.map((host) => addressesOf(host, resolver)));
  return servers.filter((addresses) => addresses.length > 0);
}
