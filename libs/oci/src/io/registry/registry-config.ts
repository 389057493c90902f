import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { isIP, BlockList } from 'node:net';
import { join } from 'node:path';
import { getCACertificates } from 'node:tls';

import type { ProxySettings } from '@skep/io/proxy';
import { hostOf } from '@skep/kernel';
import { DEFAULT_DOMAIN } from '../../core/reference.ts';
import type { RegistryTimeouts, RegistryRateLimits } from './rate-limit.ts';

export interface RegistryConfig {
  /** Hosts, `host:port` pairs or CIDRs that do not require verified TLS. Loopback never does. */
  readonly insecureRegistries?: readonly string[];
  /** Mirror base URLs by registry domain, in the order in which they are tried. */
  readonly mirrors?: Readonly<Record<string, readonly string[]>>;
  /** Additional CA certificates in PEM, by registry domain or mirror host. */
  readonly certificateAuthorities?: Readonly<Record<string, string>>;
  /** A directory with `<host:port>/*.crt`, like Docker's certs.d. It is reread for each connection. */
  readonly certificateDirectory?: string;
  /** Proxies for registries, mirrors and their redirect targets. */
  readonly proxies?: ProxySettings;
  readonly timeouts?: Partial<RegistryTimeouts>;
  /** Shared by all clients, so that they all respect a rate limit that one of them hit. */
  readonly rateLimits?: RegistryRateLimits;
}

/** Whether a registry may use plain HTTP or an unverified certificate. */
export function isInsecureRegistry(domain: string, insecure: readonly string[]): boolean {
  const host = hostOf(domain);
  if (host === 'localhost' || insecure.includes(domain) || insecure.includes(host)) {
    return true;
  }
  const family = isIP(host);
  if (family === 0) {
    return false;
  }
  const list = new BlockList();
  list.addSubnet('127.0.0.0', 8);
  list.addAddress('::1', 'ipv6');
  for (const entry of insecure) {
    const [network = '', prefix] = entry.split('/');
    const networkFamily = isIP(network);
    if (prefix !== undefined && networkFamily !== 0 && /^\d{1,3}$/.test(prefix)) {
      list.addSubnet(network, Number(prefix), networkFamily === 6 ? 'ipv6' : 'ipv4');
    }
  }
  return list.check(host, family === 6 ? 'ipv6' : 'ipv4');
}

/**
 * Returns the CAs for a registry or mirror, or undefined for the defaults. The defaults are always included, because
 * the registry may redirect to storage with a public certificate.
 */
export function trustedCas(host: string, config: RegistryConfig): readonly string[] | undefined {
  const { certificateAuthorities = {}, certificateDirectory } = config;
  const configured = Object.hasOwn(certificateAuthorities, host) ? [certificateAuthorities[host] ?? ''] : [];
  const fromDirectory =
    certificateDirectory === undefined ? [] : readCaFiles(join(certificateDirectory, host));
  const additional = [...configured, ...fromDirectory];
  return additional.length === 0 ? undefined : [...getCACertificates('default'), ...additional];
}

function readCaFiles(directory: string): string[] {
  if (!existsSync(directory)) {
    return [];
  }
  return readdirSync(directory)
    .filter((name) => name.endsWith('.crt'))
    .sort()
    .map((name) => readFileSync(join(directory, name), 'utf8'));
}

/** Returns the API host of a domain, which differs for Docker Hub. */
export function registryHost(domain: string): string {
  return domain === DEFAULT_DOMAIN ? 'registry-1.docker.io' : domain;
}
