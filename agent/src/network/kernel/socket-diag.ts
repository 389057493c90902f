/** Lists listening TCP sockets with sock_diag(7). A read of /proc/net/tcp walks the connection table of the whole host, which takes milliseconds. */
import { closeSync, openSync } from 'node:fs';

import { closeFd, openDiagSocket, receiveNow, sendNow } from './libc.ts';
import { messagesOf } from './netlink-reader.ts';
import { encodeBatch } from './netlink.ts';
import { enterNamespace } from './netns.ts';

const SOCK_DIAG_BY_FAMILY = 20;
const NLM_F_DUMP = 0x300;
const AF = { inet: 2, inet6: 10 } as const;
const IPPROTO_TCP = 6;
const LISTEN_STATE = 1 << 10;
const REQUEST_BYTES = 56;
/** Offsets in struct inet_diag_msg. */
const FIELD = { port: 4, address: 8, inode: 68 } as const;

const datagram = Buffer.alloc(32 * 1024);

export interface ListeningSocket {
  /** 4 or 16 bytes, in hexadecimal. */
  readonly address: string;
  readonly port: number;
  readonly inode: number;
}

/**
 * Returns the listeners in the network namespace of a process, or in our own. Undefined if they cannot be listed this way,
 * for example without the kernel module `tcp_diag`.
 */
export function listTcpListeners(pid?: number): ListeningSocket[] | undefined {
  let fd: number;
  try {
    fd = pid === undefined ? openDiagSocket() : openInNamespaceOf(pid);
  } catch {
    return undefined;
  }
  try {
    const ipv4 = dump(fd, AF.inet);
    // The kernel may have no IPv6.
    return ipv4 && [...ipv4, ...(dump(fd, AF.inet6) ?? [])];
  } finally {
    closeFd(fd);
  }
}

function openInNamespaceOf(pid: number): number {
  const namespace = openSync(`/proc/${String(pid)}/ns/net`, 'r');
  try {
    return enterNamespace(namespace, openDiagSocket);
  } finally {
    closeSync(namespace);
  }
}

function dump(fd: number, family: number): ListeningSocket[] | undefined {
  // struct inet_diag_req_v2
  const body = Buffer.alloc(REQUEST_BYTES);
  body.set([family, IPPROTO_TCP]);
  body.writeUInt32LE(LISTEN_STATE, 4);
  sendNow(
    fd,
    encodeBatch(
      [{ type: SOCK_DIAG_BY_FAMILY, flags: NLM_F_DUMP, body, what: 'list sockets', isSilent: true }],
      1,
    ),
  );
  const sockets: ListeningSocket[] = [];
  for (let length; (length = receiveNow(fd, datagram)) > 0;) {
    for (const { type, body: message } of messagesOf(datagram.subarray(0, length))) {
      if (type !== SOCK_DIAG_BY_FAMILY) {
        // The end of the list and an error both start with an errno.
        return message.readInt32LE(0) === 0 ? sockets : undefined;
      }
      sockets.push({
        address: message.toString('hex', FIELD.address, FIELD.address + (family === AF.inet ? 4 : 16)),
        port: message.readUInt16BE(FIELD.port),
        inode: message.readUInt32LE(FIELD.inode),
      });
    }
  }
  return undefined;
}
