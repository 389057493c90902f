/** Encodes a device number (glibc's makedev). */
export function encodeDevice({ major, minor }: { major: number; minor: number }): number {
  const low = (minor & 0xff) | ((major & 0xfff) << 8);
  return low + Math.floor(minor / 256) * 2 ** 20 + Math.floor(major / 4096) * 2 ** 44;
}

/** The inverse of {@link encodeDevice}. */
export function decodeDevice(device: number): { major: number; minor: number } {
  const wide = BigInt(device);
  return {
    major: Number(((wide >> 8n) & 0xfffn) | ((wide >> 32n) & ~0xfffn)),
    minor: Number((wide & 0xffn) | ((wide >> 12n) & ~0xffn)),
  };
}
