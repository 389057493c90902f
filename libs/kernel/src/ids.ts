/** A source of random bytes: the system's in production, a seeded one in simulations. */
export type RandomBytes = (count: number) => Uint8Array;

/** Length of an object id: 25 characters of base 36 hold 128 random bits, as in Swarm. */
export const OBJECT_ID_LENGTH = 25;

/** Generates a 25-character base-36 ID from 16 random bytes. Docker clients expect this swarmkit format. */
export function newObjectId(randomBytes: RandomBytes): string {
  let value = 0n;
  for (const byte of randomBytes(16)) {
    value = (value << 8n) | BigInt(byte);
  }
  return value.toString(36).padStart(OBJECT_ID_LENGTH, '0').slice(-OBJECT_ID_LENGTH);
}

/** Generates a 64-digit hexadecimal ID, like Docker's container IDs. */
export function newHexId(randomBytes: RandomBytes): string {
  return Array.from(randomBytes(32), (byte) => byte.toString(16).padStart(2, '0')).join('');
}
