import type { DnsSettings } from '../../engine/api/network-provider.ts';

/** Address of the embedded DNS server in each container's namespace, as in Docker. */
export const EMBEDDED_DNS_ADDRESS = '127.0.0.11';

export interface ResolverConfig {
  readonly nameservers: readonly string[];
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

/** Parses resolv.conf(5). The last `search` line wins. */
export function parseResolvConf(text: string): ResolverConfig {
  const nameservers: string[] = [];
  let searches: string[] = [];
  const options: string[] = [];
  for (const line of text.split('\n')) {
    const [keyword, ...fields] = line
      .replace(/[#;].*$/, '')
      .trim()
      .split(/\s+/);
    if (keyword === 'nameserver' && fields[0] !== undefined) {
      nameservers.push(fields[0]);
    } else if (keyword === 'search' || keyword === 'domain') {
      searches = fields;
    } else if (keyword === 'options') {
      options.push(...fields);
    }
  }
  return { nameservers, searches, options };
}

/** Whether a container on Docker's default bridge can use the host's resolvers directly: none is on the loopback. */
export function areReachableByContainers(nameservers: readonly string[]): boolean {
  return nameservers.length > 0 && nameservers.every((address) => !/^127\.|^::1$/.test(address));
}

export interface ContainerResolverInput {
  readonly host: ResolverConfig;
  readonly dns: DnsSettings;
  /** Whether the container queries {@link EMBEDDED_DNS_ADDRESS}, which forwards to the configured resolvers. */
  readonly isEmbedded: boolean;
}

/**
 * Renders a container's `/etc/resolv.conf` from the user's settings, else the host's. A sole search domain `.` means
 * none.
 */
export function renderResolvConf(input: ContainerResolverInput): string {
  const { dns, host } = input;
  const configured = dns.nameservers ?? [];
  const nameservers = input.isEmbedded
    ? [EMBEDDED_DNS_ADDRESS]
    : configured.length > 0
      ? configured
      : host.nameservers;
  const searches = (dns.searches ?? []).length > 0 ? (dns.searches ?? []) : host.searches;
  const baseOptions = (dns.options ?? []).length > 0 ? (dns.options ?? []) : host.options;
  const hasDots = baseOptions.some((option) => option.startsWith('ndots:'));
  // With the embedded DNS, a bare name is tried before the search domains, because it may be a service.
  const options = input.isEmbedded && !hasDots ? [...baseOptions, 'ndots:0'] : baseOptions;
  const lines = nameservers.map((address) => `nameserver ${address}`);
  if (searches.length > 0 && !(searches.length === 1 && searches[0] === '.')) {
    lines.push(`search ${searches.join(' ')}`);
  }
  if (options.length > 0) {
    lines.push(`options ${options.join(' ')}`);
  }
  return `${lines.join('\n')}\n`;
}
