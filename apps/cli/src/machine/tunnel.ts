import { connect as connectTcp, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls, type Server, type TlsOptions } from 'node:tls';

import { createHalfOpenTlsServer } from '@skep/io/tls-server';
import { SwarmError } from '@skep/kernel';

/**
 * A tunnel from the host into a machine: TLS with a pre-shared key, over a port that QEMU forwards. The first line of a
 * connection names its destination, and the rest is relayed unchanged. This connects sockets on Windows, macOS and
 * Linux to the machine without an external program.
 */

/** A socket in the machine, a port on its loopback address, or a command for it. */
export type Destination = 'docker' | 'skep' | 'off' | `tcp ${number}` | `clock ${number}`;

/** Opens a connection through the tunnel of one machine. */
export type Dial = (destination: Destination) => Promise<Duplex>;

const IDENTITY = 'laptop';
/** TLS 1.2 needs an explicit PSK cipher suite. */
const TLS_OPTIONS = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const satisfies TlsOptions;
const LINE_BYTES_MAX = 64;
const LINE_TIMEOUT_MS = 20_000;
const NEWLINE = 10;

/** Pipes two streams into each other. Each direction ends separately, to support half-close. */
export function splice(one: Duplex, other: Duplex): void {
  const both: readonly (readonly [Duplex, Duplex])[] = [
    [one, other],
    [other, one],
  ];
  for (const [from, to] of both) {
    from.pipe(to);
    from.on('error', () => to.destroy());
    from.on('close', () => {
      if (!from.readableEnded) {
        to.destroy();
      }
    });
  }
}

/**
 * Creates the guest's server. `open` returns the connection for a destination, or undefined if it handled the request
 * itself.
 */
export function createTunnelServer(
  secret: Buffer,
  open: (destination: string, client: Duplex) => Duplex | undefined,
): Server {
  return createHalfOpenTlsServer(
    {
      ...TLS_OPTIONS,
      pskCallback: (_socket, identity) => (identity === IDENTITY ? secret : null),
    },
    (client) => {
      client.on('error', () => undefined);
      client.setTimeout(LINE_TIMEOUT_MS, () => client.destroy());
      readLine(client, (line) => {
        client.setTimeout(0);
        const target = open(line, client);
        if (target !== undefined) {
          splice(client, target);
        }
      });
    },
  );
}

/** Reads up to the first newline and leaves the rest in the stream. */
function readLine(stream: Duplex, onLine: (line: string) => void): void {
  let head = Buffer.alloc(0);
  const onReadable = (): void => {
    for (let chunk = stream.read() as Buffer | null; chunk !== null; chunk = stream.read() as Buffer | null) {
      head = Buffer.concat([head, chunk]);
      const end = head.indexOf(NEWLINE);
      if (end >= 0 || head.length > LINE_BYTES_MAX) {
        stream.off('readable', onReadable);
        if (end < 0 || end > LINE_BYTES_MAX) {
          stream.destroy();
          return;
        }
        if (end + 1 < head.length) {
          stream.unshift(head.subarray(end + 1));
        }
        onLine(head.subarray(0, end).toString());
        return;
      }
    }
  };
  stream.on('readable', onReadable);
}

/** Connects from the host to `destination`. @throws SwarmError `unavailable` while the guest is not listening. */
export function dialTunnel(
  endpoint: { readonly port: number; readonly secret: Buffer },
  destination: Destination,
): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    // QEMU accepts a connection even if the guest is not listening, and closes it later.
    const raw: Socket = connectTcp({ host: '127.0.0.1', port: endpoint.port, allowHalfOpen: true });
    raw.setNoDelay(true);
    const secured = connectTls({
      ...TLS_OPTIONS,
      socket: raw,
      pskCallback: () => ({ psk: endpoint.secret, identity: IDENTITY }),
      // The pre-shared key authenticates the machine.
      checkServerIdentity: () => undefined,
    });
    const fail = (reason: string): void => {
      raw.destroy();
      reject(new SwarmError('unavailable', `the machine is not responding: ${reason}`));
    };
    secured.setTimeout(LINE_TIMEOUT_MS, () => fail(`timed out after ${String(LINE_TIMEOUT_MS / 1000)}s`));
    raw.on('error', ({ message }) => fail(message));
    secured.on('error', ({ message }: Error) => fail(message));
    secured.on('close', () => fail('connection closed'));
    secured.on('secureConnect', () => {
      secured.setTimeout(0);
      secured.write(`${destination}\n`);
      resolve(secured);
    });
  });
}
