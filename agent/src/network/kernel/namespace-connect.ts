import { once } from 'node:events';
import { closeSync, fstatSync, openSync, statSync } from 'node:fs';
import { Socket, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';

import { errnoOf } from '@skep/io/fs';
import { SwarmError, errorMessage } from '@skep/kernel';

import { openTcpSocket } from './libc.ts';
import { enterNamespace } from './netns.ts';

const CONNECT_TIMEOUT_MS = 10_000;
/** The last two occur when the namespace has no IPv6. */
const NO_LISTENER: ReadonlySet<unknown> = new Set(['ECONNREFUSED', 'EADDRNOTAVAIL', 'ENETUNREACH']);

interface ConnectRequest {
  readonly pid: number;
  readonly port: number;
  readonly allowsHostNetwork: boolean;
}

/**
 * Connects to a TCP port on the addresses of a process's network namespace, loopback first. Returns undefined if
 * nothing listens. The socket allows half-close.
 */
export async function connectInNamespace(request: ConnectRequest): Promise<Socket | undefined> {
  const namespace = openSync(`/proc/${String(request.pid)}/ns/net`, 'r');
  try {
    if (!request.allowsHostNetwork && fstatSync(namespace).ino === statSync('/proc/thread-self/ns/net').ino) {
      throw new SwarmError(
        'permission_denied',
        'the task uses the host network, which requires host.network',
      );
    }
    for (const address of enterNamespace(namespace, localAddresses)) {
      const fd = enterNamespace(namespace, () => openTcpSocket(isIPv6(address)));
      const socket = await connect(fd, address, request.port);
      if (socket !== undefined) {
        return socket;
      }
    }
    return undefined;
  } finally {
    closeSync(namespace);
  }
}

function localAddresses(): string[] {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const own = all.filter(({ internal, scopeid = 0 }) => !internal && scopeid === 0);
  return [
    '127.0.0.1',
    ...[...all.filter(({ address }) => address === '::1'), ...own].map(({ address }) => address),
  ];
}

/** A socket stays in the namespace in which it was created. */
async function connect(fd: number, host: string, port: number): Promise<Socket | undefined> {
  // Without `manualStart`, Node.js reads from the descriptor before it is connected.
  const options = { fd, allowHalfOpen: true, manualStart: true };
  const socket = new Socket(options);
  try {
    await once(socket.connect({ host, port }), 'connect', {
      signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS),
    });
    return socket.setNoDelay(true);
  } catch (error) {
    socket.destroy();
    if (NO_LISTENER.has(errnoOf(error))) {
      return undefined;
    }
    const reason = errnoOf(error) === 'ABORT_ERR' ? 'timed out after 10s' : errorMessage(error);
    throw new SwarmError('deadline_exceeded', `cannot connect to port ${String(port)} of ${host}: ${reason}`);
  }
}
