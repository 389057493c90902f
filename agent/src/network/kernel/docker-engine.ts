/**
 * Detects a Docker Engine on this host from the network namespace alone. Its API is not used, because a request would
 * start a socket-activated dockerd.
 */
import { z } from 'zod';

import { tryParseJson } from '@skep/kernel';

import { runChild } from './child.ts';
import type { NftEvent } from './notifications.ts';
import { isUdpPortBound, readProcNet } from './proc-net.ts';

/** Every node of a Docker Swarm binds this UDP port for gossip. Skep does not use it. */
const GOSSIP_PORT = 7946;
const INGRESS = { table: 'ip nat', chain: 'DOCKER-INGRESS' } as const;

/** Returns the names of all network devices, including those that are down. */
export function deviceNames(read = readProcNet): string[] {
  return [...read('dev').matchAll(/^\s*([^\s:]+):/gm)].map(([, name = '']) => name);
}

/** Whether dockerd has run since the last boot. Its bridges remain when it stops. */
export function hasDockerBridge(read = readProcNet): boolean {
  return deviceNames(read).some((name) => name === 'docker0' || name === 'docker_gwbridge');
}

/** `stopped`: this host has been a node of a Docker Swarm since the last boot, and may become one again. */
export type DockerSwarmState = 'running' | 'stopped' | 'absent';

export function dockerSwarmState(read = readProcNet): DockerSwarmState {
  // Serf and MetalLB use the same gossip port.
  if (!hasDockerBridge(read)) {
    return 'absent';
  }
  if (isUdpPortBound(GOSSIP_PORT, read)) {
    return 'running';
  }
  return deviceNames(read).includes('docker_gwbridge') ? 'stopped' : 'absent';
}

/**
 * Returns the ports (`tcp/8080`) that Docker's routing mesh forwards. Docker adds these rules even if it cannot bind the
 * port. `chains` is the output of `nft -j list chains`.
 */
export async function observeDockerMeshPorts(chains: string): Promise<ReadonlySet<string>> {
  if (!chains.includes(`"${INGRESS.chain}"`)) {
    return new Set();
  }
  const args = ['-j', 'list', 'chain', ...INGRESS.table.split(' '), INGRESS.chain];
  return parseDockerMeshPorts((await runChild({ command: 'nft', args })).stdout);
}

const Listing = z.object({
  nftables: z.array(z.object({ rule: z.object({ expr: z.array(z.unknown()) }).optional() })),
});
const PortMatch = z.object({
  match: z.object({
    op: z.literal('=='),
    left: z.object({ payload: z.object({ protocol: z.string(), field: z.literal('dport') }) }),
    right: z.int(),
  }),
});

function parseDockerMeshPorts(listing: string): Set<string> {
  const entries = Listing.safeParse(tryParseJson(listing)).data?.nftables ?? [];
  return new Set(
    entries
      .flatMap(({ rule }) => rule?.expr ?? [])
      .flatMap((statement) => PortMatch.safeParse(statement).data?.match ?? [])
      .map(({ left, right }) => `${left.payload.protocol}/${String(right)}`),
  );
}

export function isDockerMeshEvent({ table, chain }: NftEvent): boolean {
  return table === INGRESS.table && chain === INGRESS.chain;
}
