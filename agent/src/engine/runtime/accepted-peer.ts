import { fstatSync } from 'node:fs';
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';

import { exchangeNetlink } from './system-calls.ts';

const NETLINK_SOCK_DIAG = 4;
const SOCK_DIAG_BY_FAMILY = 20;
const NLM_F_REQUEST = 1;
const AF_UNIX = 1;
const ALL_STATES = 0xffffffff;
const UDIAG_SHOW_PEER = 4;
const UNIX_DIAG_PEER = 2;
const NO_COOKIE = 0xffffffff;
const HEADER_BYTES = 16;
const ATTRIBUTES_AT = HEADER_BYTES + 16;

/** conmon usually accepts within a fraction of a millisecond, so the first polls have no delay. */
const EAGER_POLLS = 20;
const POLL_MS = 1;
/** Long enough for conmon on a loaded host, and short enough for a waiting user. */
const DEADLINE_MS = 2000;

/**
 * Resolves when the server has accepted a connected Unix socket, so that the client misses no later output. Also
 * resolves after the deadline, or if the kernel lacks `unix_diag`.
 */
export async function whenAccepted(fd: number): Promise<void> {
  const inode = fstatSync(fd).ino;
  const deadline = performance.now() + DEADLINE_MS;
  for (let poll = 1; isUnaccepted(inode) && performance.now() < deadline; poll += 1) {
    await (poll < EAGER_POLLS ? nextTurn() : delay(POLL_MS));
  }
}

function isUnaccepted(inode: number): boolean {
  return peerInode(exchangeNetlink(NETLINK_SOCK_DIAG, peerRequest(inode))) === 0;
}

/** Encodes a sock_diag(7) request for the peer of the Unix socket with this inode. */
export function peerRequest(inode: number): Buffer {
  const message = Buffer.alloc(HEADER_BYTES + 24);
  message.writeUInt32LE(message.length, 0);
  message.writeUInt16LE(SOCK_DIAG_BY_FAMILY, 4);
  message.writeUInt16LE(NLM_F_REQUEST, 6);
  message.writeUInt8(AF_UNIX, HEADER_BYTES);
  message.writeUInt32LE(ALL_STATES, HEADER_BYTES + 4);
  message.writeUInt32LE(inode, HEADER_BYTES + 8);
  message.writeUInt32LE(UDIAG_SHOW_PEER, HEADER_BYTES + 12);
  message.writeUInt32LE(NO_COOKIE, HEADER_BYTES + 16);
  message.writeUInt32LE(NO_COOKIE, HEADER_BYTES + 20);
  return message;
}

/**
 * Returns the peer inode in a sock_diag response, or undefined if it has none. The inode is 0 until the connection is
 * accepted.
 */
export function peerInode(response: Buffer): number | undefined {
  if (response.length < ATTRIBUTES_AT || response.readUInt16LE(4) !== SOCK_DIAG_BY_FAMILY) {
    return undefined;
  }
  const end = Math.min(response.length, response.readUInt32LE(0));
  for (let at = ATTRIBUTES_AT; at + 4 <= end;) {
    const length = response.readUInt16LE(at);
    if (response.readUInt16LE(at + 2) === UNIX_DIAG_PEER && length >= 8 && at + 8 <= end) {
      return response.readUInt32LE(at + 4);
    }
    at += Math.max(4, (length + 3) & ~3);
  }
  return undefined;
}
