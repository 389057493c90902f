import { z } from 'zod';

/** Files by which `swarmd` and the manager of its host speak before there is a socket. */

/** Below `<data root>/node`: written by `swarmd`, read by both. */
export const NODE_FILE = {
  key: 'node.key',
  certificate: 'node.crt',
  ca: 'ca.crt',
  bootstrap: 'bootstrap.json',
  /** The manager reads only `advertiseAddr`. */
  state: 'state.json',
} as const;

/** Below `<data root>/raft`: written by the manager, read by both. */
export const RAFT_FILE = { identity: 'identity.json', removed: 'removed.json' } as const;

/** {@link NODE_FILE}`.bootstrap`: settings of a new cluster, written before the manager is started with `--bootstrap`. */
export const BootstrapSettings = z.strictObject({
  clusterName: z.string().min(1).max(255).default('default'),
  addressPools: z.array(z.string()).optional(),
  subnetPrefixLength: z.int().min(8).max(30).optional(),
  dataPathPort: z.int().min(1).max(65_535).optional(),
  dataPathAddr: z.string().optional(),
  availability: z.enum(['active', 'pause', 'drain']).optional(),
  hostname: z.string().optional(),
  /** Networks of this host, in CIDR form: no network of containers may cover them. */
  hostNetworks: z.array(z.string()).optional(),
});
export type BootstrapSettings = z.infer<typeof BootstrapSettings>;

/**
 * {@link RAFT_FILE}`.identity`, mode 0600, the manager's: its answer. `swarmd` copies certificate and root to its own
 * folder once `isCommitted` is set. Until then it also holds the root key, so that a crash before the first Raft entry
 * loses nothing; the committed file does not.
 */
export const BootstrapIdentity = z.strictObject({
  nodeId: z.string(),
  clusterId: z.string(),
  certificatePem: z.string(),
  caPem: z.string(),
  caKeyPem: z.string().optional(),
  issuedAtMs: z.int(),
  expiresAtMs: z.int(),
  fingerprint: z.string(),
  isCommitted: z.boolean(),
});
export type BootstrapIdentity = z.infer<typeof BootstrapIdentity>;

/** {@link RAFT_FILE}`.removed`: another member has said that the cluster goes on without this one. */
export const RemovalMark = z.strictObject({
  version: z.literal(1),
  /** Nobody has led after this member, so its log may hold changes that no other one has. */
  isLastLeader: z.boolean(),
});
export type RemovalMark = z.infer<typeof RemovalMark>;
