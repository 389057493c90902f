'use client';

import { useMemo } from 'react';

import type {
  CertificateSettingsView,
  CertificateView,
  DomainView,
  ProxyView,
  ResponseOf,
} from '@skep/contract';

import { useRows } from '../live/live.tsx';
import type { ServiceRow } from '../live/rows.ts';
import { call } from './call.ts';
import { usePolling, type PollingResult } from './use-polling.ts';

const INTERVAL_MS = 5_000;
/** With more values, a filter would make the URL too long. */
export const FILTER_MAX = 100;

export interface DomainItem extends DomainView {
  readonly certificate: CertificateView | undefined;
}

/** Returns the labels that define a service's routes. This avoids the route parser, which most pages do not need. */
export function routeLabelsOf({ spec }: ServiceRow): readonly (readonly [string, string])[] {
  return Object.entries(spec.labels ?? {}).filter(([label]) => /^skep\.domain($|[.-])/.test(label));
}

async function fetchDomains(
  services: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<DomainItem[]> {
  const filter = services === undefined || services.length > FILTER_MAX ? {} : { service: [...services] };
  const { items } = await call('listDomains', { query: filter, signal });
  const domains = items.filter(({ service }) => services?.includes(service?.id ?? '') ?? true);
  const id = [...new Set(domains.flatMap(({ certificateId }) => certificateId ?? []))];
  const query = id.length > FILTER_MAX ? {} : { id };
  const certificates = id.length === 0 ? [] : (await call('listCertificates', { query, signal })).items;
  const byId = new Map(certificates.map((certificate) => [certificate.id, certificate]));
  return domains.map((domain) => ({ ...domain, certificate: byId.get(domain.certificateId ?? '') }));
}

export type Domains = PollingResult<readonly DomainItem[]>;

/** Polls all domains with their certificates. */
export function useDomains(): Domains {
  return usePolling('domains', (signal) => fetchDomains(undefined, signal), INTERVAL_MS);
}

/** Polls the domains of some services, and reloads when their routes change. Services without routes cause no request. */
export function useDomainsOf(services: readonly ServiceRow[]): Domains {
  const routed = services.filter((service) => routeLabelsOf(service).length > 0);
  const ids = routed.map(({ id }) => id);
  const key = ids.length === 0 ? undefined : JSON.stringify([ids, routed.map(routeLabelsOf)]);
  return usePolling(key, (signal) => fetchDomains(ids, signal), INTERVAL_MS);
}

const NO_DOMAINS: readonly DomainView[] = [];
/** A change of the routes reloads them at once. */
const ADDRESS_INTERVAL_MS = 60_000;

/** Returns the domains of all services by service ID, for lists. It is undefined until they have loaded. */
export function useDomainsByService(): ((id: string) => readonly DomainView[]) | undefined {
  const services = useRows('services');
  const key = useMemo(
    () => JSON.stringify(services.flatMap((row) => routeLabelsOf(row).map((label) => [row.id, label]))),
    [services],
  );
  const query = usePolling(
    key === '[]' ? undefined : key,
    (signal) => call('listDomains', { signal }),
    ADDRESS_INTERVAL_MS,
  );
  const items = key === '[]' ? NO_DOMAINS : query.data?.items;
  return useMemo(() => {
    const byService = Map.groupBy(items ?? [], ({ service }) => service?.id);
    return items && ((id) => byService.get(id) ?? NO_DOMAINS);
  }, [items]);
}

export function useCertificates(isEnabled: boolean): PollingResult<readonly CertificateView[]> {
  return usePolling(
    isEnabled ? 'certificates' : undefined,
    async (signal) => (await call('listCertificates', { signal })).items,
    INTERVAL_MS,
  );
}

export function useCertificateSettings(): PollingResult<CertificateSettingsView> {
  return usePolling('settings', (signal) => call('getCertificateSettings', { signal }), INTERVAL_MS);
}

export function useProxy(): PollingResult<ProxyView> {
  return usePolling('proxy', (signal) => call('getProxy', { signal }), INTERVAL_MS);
}

export function useFloatingIp(): PollingResult<ResponseOf<'getFloatingIp'>> {
  return usePolling('floating-ip', (signal) => call('getFloatingIp', { signal }), INTERVAL_MS);
}

export function useDnsProgram(): PollingResult<ResponseOf<'getDnsProgram'>> {
  return usePolling('dns-program', (signal) => call('getDnsProgram', { signal }), INTERVAL_MS);
}
