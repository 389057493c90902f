import { containsIp, fail, ok, parseIp, parsePrefix, type IpAddress, type Result } from '@skep/kernel';

/** Outbound HTTP proxy settings. An empty string means no proxy. */
export interface ProxySettings {
  /** The proxy for `http:` URLs. */
  readonly http?: string;
  /** The proxy for `https:` URLs. */
  readonly https?: string;
  /** `NO_PROXY`: names, addresses and CIDR ranges that bypass the proxy, separated by commas or spaces. */
  readonly none?: string;
}

const SCHEME = /^[a-z][a-z0-9+.-]*:\/\//i;
const LOOPBACK = ['127.0.0.0/8', '::1'];

/** The destination of a request, for matching against `NO_PROXY`. */
interface Target {
  /** Lower case, without brackets. */
  readonly host: string;
  readonly port: number;
  readonly address: IpAddress | undefined;
}

/**
 * Reads `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`, in upper or lower case. `overrides` take precedence, even if empty.
 */
export function proxiesOf(
  environment: Readonly<Record<string, string | undefined>>,
  overrides: ProxySettings = {},
): Required<ProxySettings> {
  const read = (name: string): string =>
    [environment[name], environment[name.toLowerCase()]].find((text) => text !== undefined && text !== '') ??
    '';
  return {
    http: overrides.http ?? read('HTTP_PROXY'),
    https: overrides.https ?? read('HTTPS_PROXY'),
    none: overrides.none ?? read('NO_PROXY'),
  };
}

/** Parses a proxy address: `http://user:password@proxy:3128`, `https://proxy`, or `proxy:3128`. */
export function parseProxy(text: string): Result<URL> {
  const trimmed = text.trim();
  const full = SCHEME.test(trimmed) ? trimmed : `http://${trimmed}`;
  const url = URL.canParse(full) ? new URL(full) : undefined;
  if (url === undefined || url.hostname === '' || !['http:', 'https:'].includes(url.protocol)) {
    return fail(
      'invalid_argument',
      `"${withoutCredentials(trimmed)}" is not a valid HTTP proxy URL; use http://HOST:PORT or http://USER:PASSWORD@HOST:PORT`,
    );
  }
  return ok(url);
}

/** Removes the user name and password from an address, for display. */
export function withoutCredentials(address: string): string {
  const scheme = SCHEME.exec(address)?.[0] ?? '';
  const rest = address.slice(scheme.length);
  return scheme + rest.slice(rest.lastIndexOf('@') + 1);
}

/**
 * Returns the proxy address for `url`, or undefined for a direct connection. Loopback addresses always bypass the
 * proxy.
 */
export function proxyFor(url: URL, proxies: ProxySettings): string | undefined {
  const proxy = url.protocol === 'https:' ? proxies.https : proxies.http;
  return proxy === undefined || proxy.trim() === '' || bypassesProxy(url, proxies.none ?? '')
    ? undefined
    : proxy;
}

function bypassesProxy(url: URL, noProxy: string): boolean {
  const host = unbracketed(normalizeHostname(url.hostname));
  const defaultPort = url.protocol === 'https:' ? 443 : 80;
  const target = { host, port: url.port === '' ? defaultPort : Number(url.port), address: parseIp(host) };
  const entries = noProxy
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((entry) => entry !== '');
  return host === 'localhost' || [...LOOPBACK, ...entries].some((entry) => matchesEntry(entry, target));
}

function matchesEntry(entry: string, { host, port, address }: Target): boolean {
  const network = parsePrefix(entry);
  if (network !== undefined) {
    return address !== undefined && containsIp(network, address);
  }
  const [, beforePort, entryPort] = /^(\[.+\]|[^:]+):(\d+)$/.exec(entry) ?? [];
  if (entryPort !== undefined && Number(entryPort) !== port) {
    return false;
  }
  const name = unbracketed(beforePort ?? entry);
  if (name === '*') {
    return true;
  }
  const entryAddress = parseIp(name);
  if (entryAddress !== undefined || address !== undefined) {
    return (
      entryAddress !== undefined &&
      entryAddress.family === address?.family &&
      entryAddress.value === address.value
    );
  }
  // `example.net` matches the domain and its subdomains; `.example.net` and `*.example.net` match only subdomains.
  const suffix = normalizeHostname(name.replace(/^\*\./, '.'));
  return host.endsWith(suffix.startsWith('.') ? suffix : `.${suffix}`) || host === suffix;
}

function unbracketed(host: string): string {
  return host.replace(/^\[(.+)\]$/, '$1');
}

/** Lowercases a host name and removes its trailing dot. */
function normalizeHostname(name: string): string {
  return name.toLowerCase().replace(/(.)\.$/, '$1');
}
