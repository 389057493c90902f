import { existsSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

import type { Naming } from '../state/naming.ts';
import type { Ipv6Facts } from '../state/plan-input.ts';
import { runChecked, tryRun } from './checked-child.ts';
import { runChild } from './child.ts';
import { observeDockerMeshPorts } from './docker-engine.ts';
import { toKernelState } from './kernel-object.ts';
import type { KernelObject, KernelState } from './kernel-object.ts';
import { parseListings } from './parse-ip.ts';
import type { IpListings } from './parse-ip.ts';

const LISTINGS = 'address show\nroute show table all\nrule show\nneigh show nud permanent\n';

/** Reads all listings with three child processes. */
export async function observeListings(): Promise<IpListings> {
  const failure = 'failed to read the network configuration of the host';
  const [ip, bridge, rules6] = await Promise.all([
    runChecked({ command: 'ip', args: ['-d', '-j', '-batch', '-'], input: LISTINGS }, failure),
    runChecked({ command: 'bridge', args: ['-j', 'fdb', 'show'] }, failure),
    // The command fails on a kernel without IPv6.
    tryRun({ command: 'ip', args: ['-6', '-d', '-j', 'rule', 'show'] }),
  ]);
  const [addresses, routes, rules, neighbours] = ip.split('\n');
  return {
    addresses: addresses ?? '',
    routes: routes ?? '',
    rules: rules ?? '',
    rules6: rules6 ?? '',
    neighbours: neighbours ?? '',
    fdb: bridge,
  };
}

/** A snapshot of the kernel's network state. */
export interface Observation {
  /** Our objects, plus the current value of each requested sysctl. */
  readonly kernel: KernelState;
  readonly listings: IpListings;
  /** Base chains of all nft tables, as `nft -j list chains` prints them. */
  readonly chains: string;
  /** The ports (`tcp/8080`) that the routing mesh of a Docker Swarm forwards on this host. */
  readonly dockerMeshPorts: ReadonlySet<string>;
}

/** Reads our objects from the kernel, and the sysctls that are in `desired`. */
export async function observeKernel(naming: Naming, desired: KernelState): Promise<Observation> {
  const [listings, chains] = await Promise.all([
    observeListings(),
    runChild({ command: 'nft', args: ['-j', 'list', 'chains'] }),
  ]);
  const sysctls = await Promise.all(
    [...desired.values()].map(async (object): Promise<KernelObject | undefined> => {
      if (object.kind !== 'sysctl') {
        return undefined;
      }
      const value = await readSysctl(object.path);
      return value === undefined ? undefined : { ...object, value };
    }),
  );
  const objects = [...parseListings(naming, listings), ...sysctls.filter((object) => object !== undefined)];
  return {
    kernel: toKernelState(objects),
    listings,
    chains: chains.exitCode === 0 ? chains.stdout : '',
    dockerMeshPorts: await observeDockerMeshPorts(chains.stdout),
  };
}

/**
 * Returns why this host has no IPv6, or undefined if it has. Synchronous, because /proc/sys/net and /proc/net show the
 * namespace of the opening thread.
 */
export function ipv6Obstacle(): string | undefined {
  if (!existsSync('/proc/net/if_inet6')) {
    return 'the kernel of this host does not support IPv6; create the network without --ipv6';
  }
  return readSysctlSync('ipv6/conf/all/disable_ipv6') === '1'
    ? 'IPv6 is disabled on this host (net.ipv6.conf.all.disable_ipv6 is 1); enable it, or create the network without --ipv6'
    : undefined;
}

/** Returns the IPv6 facts for the plan, or undefined if the host has no IPv6. */
export function observeIpv6(devices: readonly string[]): Ipv6Facts | undefined {
  if (ipv6Obstacle() !== undefined) {
    return undefined;
  }
  const acceptsAdvertisements = (device: string): boolean =>
    readSysctlSync(`ipv6/conf/${device}/accept_ra`) === '1' &&
    readSysctlSync(`ipv6/conf/${device}/forwarding`) === '0';
  return {
    advertisedDevices: devices.filter((device) => !device.includes('/') && acceptsAdvertisements(device)),
  };
}

export function readSysctlSync(path: string): string | undefined {
  try {
    return readFileSync(`/proc/sys/net/${path}`, 'utf8').trim();
  } catch {
    return undefined;
  }
}

/** Reads a sysctl relative to /proc/sys/net. Returns undefined if it does not exist. */
export async function readSysctl(path: string): Promise<string | undefined> {
  try {
    return (await readFile(`/proc/sys/net/${path}`, 'utf8')).trim();
  } catch {
    return undefined;
  }
}

/** Returns a table (`ip skep`) or only its sets as JSON. Empty if the table does not exist. */
export async function observeNftJson(table: string, part: 'table' | 'sets' = 'table'): Promise<string> {
  const what = part === 'table' ? ['table'] : ['sets', 'table'];
  return (await tryRun({ command: 'nft', args: ['-j', 'list', ...what, ...table.split(' ')] })) ?? '';
}

/** Returns the chains of all tables as JSON. */
export async function observeNftChains(): Promise<string> {
  return (await tryRun({ command: 'nft', args: ['-j', 'list', 'chains'] })) ?? '';
}

/** Returns the text of a table (`ip skep`) without counters and handles, or undefined if it does not exist. */
export function observeNftTable(table: string): Promise<string | undefined> {
  return tryRun({ command: 'nft', args: ['-s', '-n', 'list', 'table', ...table.split(' ')] });
}
