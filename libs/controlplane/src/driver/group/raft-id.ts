import { randomBytes } from 'node:crypto';

/** Returns a unique Raft ID: 48 random bits. */
export function newRaftId(): number {
  return randomBytes(6).readUIntBE(0, 6) + 1;
}
