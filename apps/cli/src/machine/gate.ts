import { connect as connectTcp, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls, createServer, type Server, type TlsOptions } from 'node:tls';

import { SwarmError } from '@skep/kernel';

/**
 * The way from the laptop into its machine: TLS by a key that both have from the start, over a port that qemu forwards.
 * A connection begins with one line that says where it goes; the rest is the other side's own. Sockets of Windows,
 * macOS and Linux can so lead to sockets of the machine, without a program that the laptop may not have.
 */

/** Where a connection can go: a socket of the machine, a port on its loopback address, or an order to the machine. */
export type Destination = 'docker' | 'skep' | 'off' | `tcp ${number}` | `clock ${number}`;

const IDENTITY = 'laptop';
/** Keys that both sides have are known to TLS 1.2 in this form only. */
const SECURITY = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const satisfies TlsOptions;
const LINE_BYTES_MAX = 64;
const LINE_TIMEOUT_MS = 20_000;
const NEWLINE = 10;

/** Joins two connections, each way for itself: a client may have said all and still listen. */
export function join(one: Duplex, other: Duplex): void {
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

/** The machine's side. `open` answers the connection that a line asks for, or undefined when it has done it itself. */
export function createGate(
  secret: Buffer,
  open: (destination: string, client: Duplex) => Duplex | undefined,
): Server {
  const server = createServer(
    {
      ...SECURITY,
      allowHalfOpen: true,
      pskCallback: (_socket, identity) => (identity === IDENTITY ? secret : null),
    },
    (client) => {
      client.on('error', () => undefined);
      client.setTimeout(LINE_TIMEOUT_MS, () => client.destroy());
      readLine(client, (line) => {
        client.setTimeout(0);
        const target = open(line, client);
        if (target !== undefined) {
          join(client, target);
        }
      });
    },
  );
  // Who has not the key is told nothing, and nothing comes of it.
  server.on('tlsClientError', () => undefined);
  return server;
}

/** Reads up to the first newline; what follows stays in the stream. */
function readLine(stream: Duplex, use: (line: string) => void): void {
  let head = Buffer.alloc(0);
  const look = (): void => {
    for (let chunk = stream.read() as Buffer | null; chunk !== null; chunk = stream.read() as Buffer | null) {
      head = Buffer.concat([head, chunk]);
      const end = head.indexOf(NEWLINE);
      if (end >= 0 || head.length > LINE_BYTES_MAX) {
        stream.off('readable', look);
        if (end < 0 || end > LINE_BYTES_MAX) {
          stream.destroy();
          return;
        }
        if (end + 1 < head.length) {
          stream.unshift(head.subarray(end + 1));
        }
        use(head.subarray(0, end).toString());
        return;
      }
    }
  };
  stream.on('readable', look);
}

/** The laptop's side: a connection to `destination`. @throws SwarmError `unavailable` while the machine has no gate. */
export function passGate(
  gate: { readonly port: number; readonly secret: Buffer },
  destination: Destination,
): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    // Qemu accepts connections for a machine that does not listen yet, and closes them later.
    const raw: Socket = connectTcp({ host: '127.0.0.1', port: gate.port, allowHalfOpen: true });
    raw.setNoDelay(true);
    const secured = connectTls({
      ...SECURITY,
      socket: raw,
      pskCallback: () => ({ psk: gate.secret, identity: IDENTITY }),
      // Who has the key is the machine.
      checkServerIdentity: () => undefined,
    });
    const refuse = (why: string): void => {
      raw.destroy();
      reject(new SwarmError('unavailable', `the machine is not responding: ${why}`));
    };
    secured.setTimeout(LINE_TIMEOUT_MS, () => refuse(`timed out after ${String(LINE_TIMEOUT_MS / 1000)}s`));
    raw.on('error', ({ message }) => refuse(message));
    secured.on('error', ({ message }: Error) => refuse(message));
    secured.on('close', () => refuse('connection closed'));
    secured.on('secureConnect', () => {
      secured.setTimeout(0);
      secured.write(`${destination}\n`);
      resolve(secured);
    });
  });
}
