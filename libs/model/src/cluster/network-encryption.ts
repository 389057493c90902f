// The console imports this file, so it must not load the schemas.
import type { NetworkSpec } from '../networks/network.ts';
import type { Node } from '../nodes/node.ts';

/** The driver option that encrypts an overlay network, as in Docker. */
export const ENCRYPTED_OPTION = 'encrypted';

/** The engine label with a node's WireGuard public key, port and key generation. Absent if the node cannot encrypt. */
export const WIREGUARD_LABEL = 'skep.wireguard';

/** The engine label with the reason that a node cannot encrypt, and the remedy. */
export const WIREGUARD_PROBLEM_LABEL = 'skep.wireguard-problem';

/** Bytes that WireGuard over IPv4 adds: IPv4 20, UDP 8, header 16, authentication tag 16. */
export const WIREGUARD_OVERHEAD_BYTES = 60;

export const DEFAULT_NETWORK_KEY_INTERVAL_MS = 12 * 3_600_000;

/** Whether driver options request encryption. Any value but `false` does, so that a typo never results in plain text. */
export function isEncryptedNetwork(driverOpts: NetworkSpec['driverOpts']): boolean {
  return (driverOpts?.[ENCRYPTED_OPTION] ?? 'false') !== 'false';
}

export interface WireGuardIdentity {
  readonly publicKey: string;
  readonly port: number;
  /** The `networkKeyGeneration` of the cluster when the key was created. */
  readonly generation: number;
}

export function formatWireGuardLabel({ publicKey, port, generation }: WireGuardIdentity): string {
  return `${publicKey},${String(port)},${String(generation)}`;
}

/** Whether `text` is 32 bytes in canonical base64, which is the only form that `wg` accepts. */
export function isWireGuardKey(text: string): boolean {
  return /^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/.test(text);
}

type DescribedNode = Pick<Node, 'description'>;

/** Returns what a node has published, or undefined if it cannot encrypt. Other nodes configure it, so it is validated. */
export function wireGuardIdentityOf(node: DescribedNode | undefined): WireGuardIdentity | undefined {
  const label = node?.description?.engine.labels?.[WIREGUARD_LABEL] ?? '';
  const [, publicKey = '', port, generation] = /^([^,]+),([1-9]\d{0,4}),(\d{1,15})$/.exec(label) ?? [];
  return !isWireGuardKey(publicKey) || Number(port) > 65_535
    ? undefined
    : { publicKey, port: Number(port), generation: Number(generation) };
}

/** Returns why a node cannot join encrypted networks, with the remedy, or undefined if it can. */
export function encryptionProblemOf(node: DescribedNode | undefined): string | undefined {
  return wireGuardIdentityOf(node) === undefined
    ? (node?.description?.engine.labels?.[WIREGUARD_PROBLEM_LABEL] ??
        'it has not published a WireGuard key yet')
    : undefined;
}
