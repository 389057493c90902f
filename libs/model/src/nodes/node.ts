import { z } from 'zod';

import { Labels, changedFromShape, objectMetaShape } from '../base/meta.ts';
import { GenericResource } from '../containers/resources.ts';
import { Platform } from '../services/service.ts';
import { CaRotationResult } from './cluster-ca.ts';
import { NodeCondition } from './node-condition.ts';

export const NodeRole = z.enum(['worker', 'manager']);
export type NodeRole = z.infer<typeof NodeRole>;

export const NodeAvailability = z.enum(['active', 'pause', 'drain']);
export type NodeAvailability = z.infer<typeof NodeAvailability>;

/** A `disconnected` node has no session with the leader, but other nodes reach it. It keeps its tasks and their traffic. */
export const NodeState = z.enum(['unknown', 'down', 'ready', 'disconnected']);
export type NodeState = z.infer<typeof NodeState>;

export const NodeSpec = z.strictObject({
  name: z.string().max(255).optional(),
  labels: Labels.optional(),
  role: NodeRole,
  availability: NodeAvailability,
});
export type NodeSpec = z.infer<typeof NodeSpec>;

/** The engine label with a host's own IPv4 networks, separated by commas. Overlay subnets must not overlap them. */
export const HOST_NETWORKS_LABEL = 'skep.host-networks';

/** The engine label with a node's image port, if it was chosen automatically because the default was in use. */
export const IMAGE_PORT_LABEL = 'skep.image-port';

/** The engine label with an agent's `SESSION_LEVEL`. */
export const SESSION_LEVEL_LABEL = 'skep.session-level';

/** The attributes that a node reports when it opens a session. */
export const NodeDescription = z.strictObject({
  hostname: z.string(),
  platform: Platform,
  resources: z.strictObject({
    nanoCpus: z.int().nonnegative(),
    memoryBytes: z.int().nonnegative(),
    generic: z.array(GenericResource).optional(),
  }),
  engine: z.strictObject({
    version: z.string(),
    labels: Labels.optional(),
    /** Docker's plugin list: `{type: 'Volume' | 'Network' | 'Log', name}`. */
    plugins: z.array(z.strictObject({ type: z.string(), name: z.string() })).optional(),
  }),
});
export type NodeDescription = z.infer<typeof NodeDescription>;

export const NodeStatus = z.strictObject({
  state: NodeState,
  message: z.string().optional(),
  /** The node's address, from its session. It is also the VXLAN endpoint unless `dataPathAddr` is set. */
  addr: z.string(),
  sinceMs: z.int().optional(),
  /** Current problems, at most one of each kind. Absent when there are none. */
  conditions: z.array(NodeCondition).optional(),
  /** The node probes the data path, and its conditions include the result. */
  isDataPathProbed: z.boolean().optional(),
  /** The node is down together with most others, so its tasks are not replaced yet. */
  isHeld: z.boolean().optional(),
  /** The node is down, and a user has confirmed that nothing runs on it. */
  isPoweredOff: z.boolean().optional(),
  /** The node has announced that it leaves the cluster, which removes its task containers. */
  hasLeft: z.boolean().optional(),
});
export type NodeStatus = z.infer<typeof NodeStatus>;

export const ManagerStatus = z.strictObject({
  raftId: z.int().positive(),
  /** host:port that other managers and agents dial. */
  addr: z.string(),
  reachability: z.enum(['unknown', 'reachable', 'unreachable']),
  isLeader: z.boolean(),
  /** Address of the REST API and console, `https://host:port`. */
  apiUrl: z.string().optional(),
  /** The `MANAGER_LEVEL` that it has reported. */
  level: z.int().nonnegative().optional(),
});
export type ManagerStatus = z.infer<typeof ManagerStatus>;

export const Node = z.strictObject({
  ...objectMetaShape,
  ...changedFromShape,
  spec: NodeSpec,
  description: NodeDescription.optional(),
  status: NodeStatus,
  manager: ManagerStatus.optional(),
  /** The node's VXLAN endpoint, if it differs from `status.addr`. */
  dataPathAddr: z.string().optional(),
  /**
   * All overlay traffic between this node and the others goes through WireGuard. Recorded when the node joins with a
   * public data path address, or gets one.
   */
  hasEncryptedLinks: z.literal(true).optional(),
  /** The last source address of its sessions that the node has not reported itself. */
  natAddr: z.string().optional(),
  /**
   * Present once a second host has used the node's identity. `addr` is the source address of the host that had the session.
   * The `rejected` addresses get none until an administrator accepts them.
   */
  clones: z.strictObject({ addr: z.string(), rejected: z.array(z.string()) }).optional(),
  certificate: z
    .strictObject({
      issuedAtMs: z.int(),
      expiresAtMs: z.int(),
      fingerprint: z.string(),
      /** Identifies the public key of a renewed certificate. */
      keyFingerprint: z.string().optional(),
    })
    .optional(),
  caRotation: CaRotationResult.optional(),
  /** A fencing token, incremented for each session. An agent with an older epoch is rejected. */
  sessionEpoch: z.int().nonnegative().optional(),
  /** The last session in which the node got extended leases for a restart. */
  extendedLeaseEpoch: z.int().nonnegative().optional(),
});
export type Node = z.infer<typeof Node>;
