import { z } from 'zod';

import { PortConfig, Route } from '@skep/model';

/** The part of a cluster network that an agent needs to set it up locally. */
export const WireNetwork = z.strictObject({
  id: z.string(),
  name: z.string(),
  vni: z.int(),
  /** Each subnet in CIDR notation, with the gateway address that is reserved for the hosts. */
  subnets: z.array(z.strictObject({ subnet: z.string(), gateway: z.string() })),
  /** The IPv6 subnet of a dual-stack network; see `dualStackOf`. */
  ipv6: z.strictObject({ subnet: z.string(), gateway: z.string(), range: z.string().optional() }).optional(),
  isInternal: z.boolean(),
  isIngress: z.boolean(),
  isAttachable: z.boolean(),
  driverOpts: z.record(z.string(), z.string()).optional(),
});
export type WireNetwork = z.infer<typeof WireNetwork>;

/** The ID of the `portSettings` assignment. */
export const PORT_SETTINGS_ID = 'cluster';

/** The cluster's settings for published ports. They are not sent while all are off. */
export const WirePortSettings = z.strictObject({
  publishIpv6: z.boolean(),
  reservedPorts: z.array(z.string()).optional(),
  /** The port of the Docker API listener, while it is enabled. Workers reserve it too, because they can be promoted. */
  dockerPort: z.int().optional(),
  takeoverDelayMs: z.int().optional(),
  strictNodeAddresses: z.boolean().optional(),
  /** The receiving node has `hasEncryptedLinks`, so it does not use the VXLAN port. */
  hasEncryptedLinks: z.literal(true).optional(),
});
export type WirePortSettings = z.infer<typeof WirePortSettings>;

/** Another node of the cluster, as the VXLAN tunnel endpoint for its tasks. */
export const WirePeer = z.strictObject({
  nodeId: z.string(),
  hostname: z.string(),
  /** Data path address of the host. */
  addr: z.string(),
  /** Other IPv4 addresses from which its packets can arrive. */
  otherAddrs: z.array(z.string()).optional(),
  isReady: z.boolean(),
  /** See `Node.hasEncryptedLinks`. */
  hasEncryptedLinks: z.literal(true).optional(),
});
export type WirePeer = z.infer<typeof WirePeer>;

/** The WireGuard identity of a node. */
export const WireGuardPeer = z.strictObject({
  nodeId: z.string(),
  publicKey: z.base64().length(44),
  port: z.int().min(1).max(65_535),
  /** Only in the receiver's own entry. It replaces a key that has another generation or is older than the interval. */
  rotation: z.strictObject({ generation: z.int().nonnegative(), intervalMs: z.int().positive() }).optional(),
});
export type WireGuardPeer = z.infer<typeof WireGuardPeer>;

/** A service that is reachable on one of this node's networks, or through the routing mesh. */
export const WireService = z.strictObject({
  id: z.string(),
  name: z.string(),
  mode: z.enum(['vip', 'dnsrr']),
  /** One VIP per network, without prefix length. */
  virtualIps: z.array(z.strictObject({ networkId: z.string(), address: z.string() })),
  /** Ports published in ingress mode (publishedPort is always set). */
  ingressPorts: z.array(PortConfig),
  /** Published ports that are balanced evenly over all tasks, instead of preferring tasks on the receiving node. */
  evenPorts: z.array(z.int()).optional(),
  /** DNS also lists the tasks that are not healthy yet. */
  hasPeerDiscovery: z.boolean().optional(),
  /** DNS aliases per network. */
  aliases: z.array(z.strictObject({ networkId: z.string(), names: z.array(z.string()) })),
});
export type WireService = z.infer<typeof WireService>;

/**
 * Makes a node limit the outbound traffic of a service's tasks: they cannot reach the cloud's metadata service, a task
 * whose networks are all internal cannot connect through the ingress network, and DNS follows the network policy.
 */
export const WireEgress = z.strictObject({ allowsMetadata: z.boolean() });
export type WireEgress = z.infer<typeof WireEgress>;

/** The TCP ports that an agent watches in a task. */
export const PortCheck = z.strictObject({
  /** The task is not running until it listens on these. */
  required: z.array(z.int()),
  /** The same for the standard ports of routes that name none; see `resolveImplicitPort`. */
  implicit: z.array(z.int()),
  exposed: z.int().optional(),
  /** The task waits for these for a limited time. Absent if it has no predecessor. */
  expected: z.array(z.int()).optional(),
  /** The targets of its published ports. */
  published: z.array(z.int()),
});
export type PortCheck = z.infer<typeof PortCheck>;

/** Where a route or a published port leads in one task. */
const WireTarget = z.strictObject({
  port: Route.shape.port,
  protocol: Route.shape.protocol.optional(),
  proxyProtocol: Route.shape.proxyProtocol,
  /** The task does not listen there, or its revision lacks the route or port. It is used only if no other task is left. */
  isFallback: z.boolean(),
});
export type WireTarget = z.infer<typeof WireTarget>;

/** Returns the key of a route or a published port in `WireEndpoint.targets`. */
export function targetKeyOf(entry: Route | PortConfig): string {
  return 'domains' in entry ? `route/${entry.name}` : `${entry.protocol}/${String(entry.publishedPort)}`;
}

/**
 * The address of a running task or standalone container on one network. Only endpoints with `isServing` receive new
 * traffic.
 */
export const WireEndpoint = z.strictObject({
  /** `<taskId>/<networkId>`. */
  id: z.string(),
  taskId: z.string(),
  /** For a standalone container, its name. */
  taskName: z.string(),
  /** Empty for a standalone container. Several of those can have the same name. */
  serviceId: z.string(),
  nodeId: z.string(),
  networkId: z.string(),
  /** Without prefix length. */
  address: z.string(),
  isServing: z.boolean(),
  /** The task was serving when its node went down, and can be adopted. */
  isLost: z.boolean().optional(),
  /** See `isAwaitingPort`. */
  isAwaitingPort: z.boolean().optional(),
  /** Set instead of `isServing` for a ready task outside the live set; see `TaskRole`. */
  role: z.enum(['trial', 'spare']).optional(),
  /** On the ingress network: the targets that differ from those of the service. */
  targets: z.record(z.string(), WireTarget).optional(),
  /**
   * Aliases of a standalone container, or the host names of a task. A task that is stopping has none, and gives up its
   * slot name too.
   */
  aliases: z.array(z.string()).optional(),
});
export type WireEndpoint = z.infer<typeof WireEndpoint>;
