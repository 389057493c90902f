import { generateKeyPairSync } from 'node:crypto';

import type { WireGuardPeer } from '@skep/wire';
import { z } from 'zod';

/** The WireGuard key of this node. */
export const KeyPair = z.object({
  privateKey: z.base64().length(44),
  publicKey: z.base64().length(44),
  createdAtMs: z.int(),
  /** The cluster's key generation that this key satisfies. */
  generation: z.int().nonnegative(),
});
export type KeyPair = z.infer<typeof KeyPair>;

export function newKeyPair(nowMs: number, generation: number): KeyPair {
  const { d = '', x = '' } = generateKeyPairSync('x25519').privateKey.export({ format: 'jwk' });
  const toBase64 = (text: string): string => Buffer.from(text, 'base64url').toString('base64');
  return { privateKey: toBase64(d), publicKey: toBase64(x), createdAtMs: nowMs, generation };
}

interface RotationInput {
  /** This node as the leader distributes it. */
  readonly self: WireGuardPeer | undefined;
  /** Whether a key that has reached its age may be replaced now. */
  readonly canExpire: boolean;
  readonly nowMs: number;
}

/** Whether the key must be replaced. The leader must know it first, so that the leader is at most one key behind. */
export function isRotationDue(key: KeyPair, { self, canExpire, nowMs }: RotationInput): boolean {
  if (self?.rotation === undefined || self.publicKey !== key.publicKey) {
    return false;
  }
  const { generation, intervalMs } = self.rotation;
  // The distance, so that a key from before a clock correction expires too.
  const isExpired = canExpire && Math.abs(nowMs - key.createdAtMs) >= intervalMs;
  // A restore of the cluster can lower the generation.
  return isExpired || generation !== key.generation;
}
