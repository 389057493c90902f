// The assignments for the isolation of projects and for network policies.
import { z } from 'zod';

import { PortConfig } from '@skep/model';

/** The ID of a node's only `isolation` assignment. */
export const ISOLATION_ID = 'cluster';

/** Sent while the cluster has a project or a network policy. */
export const WireIsolation = z.strictObject({
  /** The projects other than the default one, oldest first. */
  projects: z.array(z.string()),
  /** The IDs of the nodes that enforce nothing, because the leader rejects their sessions. */
  olderNodes: z.array(z.string()),
  /** By node ID: its IPv6 addresses and its address in front of a NAT. */
  nodeAddresses: z.record(z.string(), z.array(z.string())),
  /** The TCP ports of the ingress proxy. Empty while the cluster has no domain. */
  proxyPorts: z.array(z.int()),
});
export type WireIsolation = z.infer<typeof WireIsolation>;

const Ports = z.strictObject({ protocol: z.enum(['tcp', 'udp', 'sctp']), first: z.int(), last: z.int() });
export type WirePorts = z.infer<typeof Ports>;

/** See `NetworkPolicy`. */
export const WirePolicy = z.strictObject({
  serviceId: z.string(),
  allowFrom: z
    .array(z.strictObject({ project: z.string(), service: z.string(), ports: Ports.optional() }))
    .optional(),
  allowTo: z.array(z.strictObject({ cidr: z.string().optional(), ports: Ports.optional() })).optional(),
  allowProjects: z.array(z.string()).optional(),
  nodePorts: z.array(Ports).optional(),
  /** The tasks cannot use published ports and domains either, not even those of their own project. */
  isQuarantined: z.literal(true).optional(),
});
export type WirePolicy = z.infer<typeof WirePolicy>;

/** The host-mode ports of a task. Every node gets them, because only the client's node knows the client's project. */
export const WireHostPorts = z.strictObject({
  serviceId: z.string(),
  project: z.string(),
  nodeId: z.string(),
  ports: z.array(z.strictObject({ protocol: PortConfig.shape.protocol, port: z.int() })),
});
export type WireHostPorts = z.infer<typeof WireHostPorts>;

/** The connections of one service that a rule has denied recently on one node. */
export const WireDenial = z.strictObject({
  /** The destination for `allow-from`, otherwise the client. */
  serviceId: z.string().max(64),
  rule: z.enum(['allow-from', 'allow-to', 'node-ports']),
  /** For `allow-from`, the name of the client's service or container. Otherwise the destination address. */
  peer: z.string().max(256),
  /** Such as `5432/tcp`. */
  port: z.string().max(16),
  count: z.int().positive(),
});
export type WireDenial = z.infer<typeof WireDenial>;

export const DENIALS_MAX = 500;
