import { z } from 'zod';

import type { KeySwitch } from './rotation-channel.ts';
import type { TunnelPeer } from './tunnel-plan.ts';

/** The keys that peers have announced and the leader has not distributed yet, by the keys that they replace. */
export const AnnouncedKeys = z.record(z.string(), z.base64().length(44));
export type AnnouncedKeys = z.infer<typeof AnnouncedKeys>;

/** Returns the peers with the keys that they use now. */
export function withAnnouncedKeys(peers: readonly TunnelPeer[], announced: AnnouncedKeys): TunnelPeer[] {
  return peers.map((peer) => ({ ...peer, publicKey: announced[peer.publicKey] ?? peer.publicKey }));
}

/** Records a switch. Ignores one from another key than that in use, because WireGuard may have queued it for long. */
export function recordSwitch(
  announced: AnnouncedKeys,
  peers: readonly TunnelPeer[],
  { address, from, to }: KeySwitch,
): AnnouncedKeys {
  const distributed = peers.find((peer) => peer.address === address)?.publicKey;
  // After several missed rotations, the leader's next key for this peer is either `from` or `to`.
  return distributed !== undefined && (announced[distributed] ?? distributed) === from
    ? { ...announced, [distributed]: to, [from]: to }
    : announced;
}

/** Keeps only the keys that still replace one from the leader. */
export function pruneAnnouncedKeys(announced: AnnouncedKeys, peers: readonly TunnelPeer[]): AnnouncedKeys {
  const inUse = new Set(peers.map(({ publicKey }) => announced[publicKey]));
  return Object.fromEntries(Object.entries(announced).filter(([, key]) => inUse.has(key)));
}
