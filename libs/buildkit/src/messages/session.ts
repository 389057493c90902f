import { decodeFileName, encodeFileName } from '@skep/kernel';

import { codecsOf, type Codec } from './codec.ts';

/** Messages of the session services that the daemon calls on its client: files, secrets, credentials and SSH agents. */
const SCHEMA = `
syntax = "proto3";

message Stat {
  bytes path = 1;
  uint32 mode = 2;
  uint32 uid = 3;
  uint32 gid = 4;
  int64 size = 5;
  int64 modTime = 6;
  bytes linkname = 7;
  int64 devmajor = 8;
  int64 devminor = 9;
  map<string, bytes> xattrs = 10;
}
message Packet { int32 type = 1; Stat stat = 2; uint32 id = 3; bytes data = 4; }

message HostRequest { string host = 1; }
message Credentials { string username = 1; string secret = 2; }
message IdRequest { string id = 1; }
message Secret { bytes data = 1; }
`;

export const SESSION_ID_HEADER = 'x-docker-expose-session-uuid';

/** Values of `type` in a {@link Packet}. */
export const PACKET = { stat: 0, request: 1, data: 2, end: 3, error: 4 } as const;

/** File metadata. `mode` is a Go `os.FileMode`: see {@link FILE_MODE}. */
export interface FileStat {
  readonly path: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly size: string | number;
  /** Nanoseconds. */
  readonly modTime: string;
  readonly linkname: string;
  readonly devmajor?: string | number;
  readonly devminor?: string | number;
  readonly xattrs: Readonly<Record<string, Uint8Array>>;
}
export interface Packet {
  readonly type: number;
  readonly stat: FileStat | null;
  readonly id: number;
  readonly data: Uint8Array;
}

/** The type and special bits of Go's `os.FileMode`. */
export const FILE_MODE = {
  directory: 2 ** 31,
  symlink: 2 ** 27,
  device: 2 ** 26,
  pipe: 2 ** 25,
  socket: 2 ** 24,
  setuid: 2 ** 23,
  setgid: 2 ** 22,
  characterDevice: 2 ** 21,
  sticky: 2 ** 20,
} as const;

/** Tests a bit of {@link FILE_MODE} with arithmetic, because bitwise operators treat bit 31 as a sign. */
export function hasMode(mode: number, bit: number): boolean {
  return Math.floor(mode / bit) % 2 === 1;
}

const codec = codecsOf(SCHEMA);

type RawStat = Omit<FileStat, 'path' | 'linkname'> & Readonly<Record<'path' | 'linkname', Uint8Array>>;
const rawPacket = codec<Omit<Packet, 'stat'> & { readonly stat: RawStat | null }>('Packet');

/** File names are read as bytes, because they need not be UTF-8. */
const packet: Codec<Packet> = {
  encode: ({ stat = null, ...rest }) =>
    rawPacket.encode({
      ...rest,
      stat: stat && { ...stat, path: encodeFileName(stat.path), linkname: encodeFileName(stat.linkname) },
    }),
  decode: (bytes) => {
    const { stat, ...rest } = rawPacket.decode(bytes);
    return {
      ...rest,
      stat: stat && { ...stat, path: decodeFileName(stat.path), linkname: decodeFileName(stat.linkname) },
    };
  },
};

export const SESSION = {
  packet,
  hostRequest: codec<{ readonly host: string }>('HostRequest'),
  credentials: codec<{ readonly username: string; readonly secret: string }>('Credentials'),
  idRequest: codec<{ readonly id: string }>('IdRequest'),
  secret: codec<{ readonly data: Uint8Array }>('Secret'),
};
