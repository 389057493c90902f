import type { DomainView } from '@skep/contract';

import { portLink, type Hosts } from '../../components/cluster/port-links.ts';
import type { ServiceRow } from '../../live/rows.ts';

export interface Address<Domain extends DomainView = DomainView> {
  readonly text: string;
  /** Undefined if a browser cannot open it. */
  readonly url: string | undefined;
  readonly domain?: Domain;
  /** The container's port, if the address is a published port. */
  readonly target?: string;
}

/**
 * Returns the addresses of an application, the main one first: domains before ports, the default route before named
 * ones, no path before a path, and then the order of the services. Those that a browser cannot open come last.
 */
export function addressesOf<Domain extends DomainView>(
  services: readonly Pick<ServiceRow, 'id' | 'spec' | 'endpoint'>[],
  domains: readonly Domain[],
  hosts: Hosts,
): readonly Address<Domain>[] {
  const rank = ({ route, path }: DomainView): number => (route.name === '' ? 0 : 2) + (path === '' ? 0 : 1);
  const position = ({ service }: DomainView): number => services.findIndex(({ id }) => id === service?.id);
  const all = [
    ...domains
      .filter(({ redirectTo }) => redirectTo === undefined)
      .toSorted((a, b) => rank(a) - rank(b) || position(a) - position(b))
      .map((domain) => ({ text: domain.domain, url: domain.url, domain })),
    ...services
      .flatMap(({ spec, endpoint }) => endpoint?.ports ?? spec.endpoint?.ports ?? [])
      .map((port) => portLink(port, hosts)),
  ];
  return all.toSorted((a, b) => Number(a.url === undefined) - Number(b.url === undefined));
}
