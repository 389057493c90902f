import { generateKeyPairSync } from 'node:crypto';

import type { WireGuardPeer } from '@skep/wire';
import { z } from 'zod';

const KeyPair = z.object({
  privateKey: z.base64().length(44),
  publicKey: z.base64().length(44),
  createdAtMs: z.int(),
  /** The cluster's key generation that this key satisfies. */
  generation: z.int().nonnegative(),
});
type KeyPair = z.infer<typeof KeyPair>;

/** The WireGuard keys of this node. `next` is published, but not used until the leader has stored it. */
export const NodeKeys = z.object({ current: KeyPair, next: KeyPair.optional() });
export type NodeKeys = z.infer<typeof NodeKeys>;

export function newKeyPair(nowMs: number, generation: number): KeyPair {
  const { d = '', x = '' } = generateKeyPairSync('x25519').privateKey.export({ format: 'jwk' });
  const toBase64 = (text: string): string => Buffer.from(text, 'base64url').toString('base64');
  return { privateKey: toBase64(d), publicKey: toBase64(x), createdAtMs: nowMs, generation };
}

interface RotationInput {
  /** This node as the leader distributes it. */
  readonly self: WireGuardPeer | undefined;
  /** Whether a key that has reached its age may be replaced now. A requested rotation does not wait. */
  readonly canExpire: boolean;
  readonly nowMs: number;
  readonly newKeyPair: typeof newKeyPair;
}

/**
 * Returns the keys after one step of a rotation, or the same object if nothing is due. A node switches to its next key
 * when the leader distributes it, which is when its peers switch too. Without a leader, the current key stays in use.
 */
export function advanceKeys(keys: NodeKeys, input: RotationInput): NodeKeys {
  const { self, canExpire, nowMs } = input;
  const { current, next } = keys;
  if (next !== undefined) {
    return self?.publicKey === next.publicKey ? { current: next } : keys;
  }
  if (self?.rotation === undefined) {
    return keys;
  }
  const { generation, intervalMs } = self.rotation;
  // The distance, so that a key from before a clock correction expires too.
  const isExpired = canExpire && Math.abs(nowMs - current.createdAtMs) >= intervalMs;
  // A restore of the cluster can lower the generation.
  return isExpired || generation !== current.generation
    ? { current, next: input.newKeyPair(nowMs, generation) }
    : keys;
}
