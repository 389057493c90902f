import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';

import { getsockopt } from '@skep/io/libc/socket';
import { defined } from '@skep/kernel';
import type { UnixPeer } from '@skep/model';
import { PEER_HEADER } from '@skep/wire';

const SOL_SOCKET = 1;
const SO_PEERCRED = 17;
const LOGIN_UID_UNSET = 2 ** 32 - 1;

const peers = new WeakMap<Socket, UnixPeer | undefined>();

/** Returns the process at the other end of a Unix socket, as the kernel reports it. Undefined if the socket is closed. */
export function peerOf(socket: Socket): UnixPeer | undefined {
  if (!peers.has(socket)) {
    peers.set(socket, readPeer(socket));
  }
  return peers.get(socket);
}

/** Returns the header that names a peer to the manager. */
export function peerHeaders(peer: UnixPeer | undefined): Record<string, string> {
  return peer === undefined ? {} : { [PEER_HEADER]: Buffer.from(JSON.stringify(peer)).toString('base64url') };
}

function readPeer(socket: Socket): UnixPeer | undefined {
  const fd = (socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
  const credentials = new Uint32Array(3);
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, credentials, Uint32Array.of(credentials.byteLength)) !== 0) {
    return undefined;
  }
  const [pid = 0, uid = 0] = credentials;
  const login = Number.parseInt(readOrEmpty(`/proc/${String(pid)}/loginuid`), 10);
  const loginUid = login < LOGIN_UID_UNSET ? login : undefined;
  // NSS is not used, because a directory server that is down would block every request.
  const accounts = readOrEmpty('/etc/passwd');
  const nameOf = (id: number | undefined): string | undefined =>
    id === undefined
      ? undefined
      : new RegExp(`^([^:\\n]{1,256}):[^:\\n]*:${String(id)}:`, 'm').exec(accounts)?.[1];
  return defined({ uid, user: nameOf(uid), loginUid, loginUser: nameOf(loginUid) });
}

/** The process may have exited, and a kernel without auditing has no login user. */
function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
