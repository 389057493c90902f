// Builds streams in version 1 of the format of `btrfs send`.

const COMMANDS = { subvolume: 1, mknod: 5, symlink: 8, write: 15, end: 21 } as const;
const ATTRIBUTES = {
  uuid: 1,
  ctransid: 2,
  inode: 3,
  mode: 5,
  rdev: 8,
  path: 15,
  link: 17,
  offset: 18,
  data: 19,
} as const;
const CRC32C_POLYNOMIAL = 0x82f63b78;

type Attributes = Partial<Record<keyof typeof ATTRIBUTES, string | number>>;
export type SendCommand = readonly [keyof typeof COMMANDS, Attributes];

function littleEndian(value: number, bytes: number): Buffer {
  const buffer = Buffer.alloc(8);
  buffer.writeBigUInt64LE(BigInt(value));
  return buffer.subarray(0, bytes);
}

/** Btrfs inverts neither the initial value nor the result. */
function checksum(bytes: Buffer): number {
  let crc = 0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) {
      crc = (crc >>> 1) ^ (crc & 1 ? CRC32C_POLYNOMIAL : 0);
    }
  }
  return crc >>> 0;
}

function encode([name, attributes]: SendCommand): Buffer {
  const body = Buffer.concat(
    Object.entries(attributes).flatMap(([key, value]) => {
      const bytes = typeof value === 'number' ? littleEndian(value, 8) : Buffer.from(value);
      return [littleEndian(ATTRIBUTES[key as keyof Attributes], 2), littleEndian(bytes.length, 2), bytes];
    }),
  );
  const command = Buffer.concat([
    littleEndian(body.length, 4),
    littleEndian(COMMANDS[name], 2),
    Buffer.alloc(4),
    body,
  ]);
  command.writeUInt32LE(checksum(command), 6);
  return command;
}

/** A stream that creates the subvolume `data`, and runs the commands in it. */
export function sendStream(commands: readonly SendCommand[]): Buffer {
  const subvolume: SendCommand = ['subvolume', { path: 'data', uuid: 'sixteen-byte-id!', ctransid: 1 }];
  const end: SendCommand = ['end', {}];
  return Buffer.concat([
    Buffer.from('btrfs-stream\0'),
    littleEndian(1, 4),
    ...[subvolume, ...commands, end].map(encode),
  ]);
}
