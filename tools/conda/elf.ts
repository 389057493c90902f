const SHT_DYNAMIC = 6;
const DT_NEEDED = 1n;
const DYNAMIC_ENTRY_BYTES = 16;

/** Returns the sonames that a 64-bit little-endian ELF file links against. Unlike ldd, it works for any architecture. */
export function neededLibraries(elf: Buffer): string[] {
  if (elf.toString('latin1', 0, 6) !== '\x7fELF\x02\x01') {
    return [];
  }
  const word = (offset: number): number => Number(elf.readBigUInt64LE(offset));
  const sections = Array.from({ length: elf.readUInt16LE(60) }, (_, index) => {
    const header = word(40) + index * elf.readUInt16LE(58);
    return {
      type: elf.readUInt32LE(header + 4),
      offset: word(header + 24),
      bytes: word(header + 32),
      link: elf.readUInt32LE(header + 40),
    };
  });
  const dynamic = sections.find(({ type }) => type === SHT_DYNAMIC);
  const strings = dynamic && sections[dynamic.link];
  if (dynamic === undefined || strings === undefined) {
    return [];
  }
  const length = dynamic.bytes / DYNAMIC_ENTRY_BYTES;
  return Array.from({ length }, (_, index) => dynamic.offset + index * DYNAMIC_ENTRY_BYTES)
    .filter((entry) => elf.readBigUInt64LE(entry) === DT_NEEDED)
    .map((entry) => strings.offset + word(entry + 8))
    .map((name) => elf.toString('latin1', name, elf.indexOf(0, name)));
}

/**
 * Replaces conda's placeholder for the installation prefix, and pads it with slashes. conda shortens the strings instead,
 * after which PostgreSQL no longer finds its data relative to its programs.
 */
export function replacePrefix(elf: Buffer, placeholder: string, prefix: string): Buffer {
  const result = Buffer.from(elf);
  for (let start = elf.indexOf(placeholder); start >= 0; start = elf.indexOf(placeholder, start + 1)) {
    result.write(prefix.padEnd(placeholder.length, '/'), start);
  }
  return result;
}
