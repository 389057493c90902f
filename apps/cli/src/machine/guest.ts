import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';

import { spawn } from '@skep/io/process';

import { GUEST_PORTS } from './qemu-arguments.ts';
import { createTunnelServer } from './tunnel.ts';

const SOCKETS: Readonly<Record<string, string>> = {
  docker: '/run/skep/docker.sock',
  skep: '/run/skep/skep.sock',
};
/** The guest clock falls behind while the host sleeps. Smaller differences are not worth a step. */
const CLOCK_STEP_MS = 2000;

/** The action for a tunnel request: run a program, connect to a socket, or nothing. */
export type GuestAction =
  | { readonly kind: 'run'; readonly argv: readonly string[] }
  | { readonly kind: 'connect'; readonly path: string }
  | { readonly kind: 'connect'; readonly port: number }
  | { readonly kind: 'nothing' };

export function parseRequest(line: string, nowMs: number): GuestAction | undefined {
  const [word = '', value = ''] = line.split(' ');
  const path = Object.hasOwn(SOCKETS, word) ? SOCKETS[word] : undefined;
  if (path !== undefined) {
    return { kind: 'connect', path };
  }
  if (word === 'off') {
    return { kind: 'run', argv: ['systemctl', 'poweroff'] };
  }
  const number = /^\d{1,15}$/.test(value) ? Number(value) : undefined;
  if (word === 'tcp' && number !== undefined) {
    return { kind: 'connect', port: number };
  }
  if (word === 'clock' && number !== undefined) {
    return Math.abs(number - nowMs) < CLOCK_STEP_MS
      ? { kind: 'nothing' }
      : { kind: 'run', argv: ['date', '--utc', '--set', `@${(number / 1000).toFixed(3)}`] };
  }
  return undefined;
}

/** Serves the tunnel inside the machine until it powers off. */
export function serveGuestTunnel(secretFile: string): void {
  const server = createTunnelServer(readFileSync(secretFile), (line, client) =>
    perform(parseRequest(line, Date.now()), client),
  );
  server.listen(GUEST_PORTS.gate, '0.0.0.0');
}

function perform(action: GuestAction | undefined, client: Duplex): Duplex | undefined {
  if (action?.kind === 'connect') {
    const target = 'path' in action ? { path: action.path } : { host: '127.0.0.1', port: action.port };
    return connect({ ...target, allowHalfOpen: true });
  }
  if (action?.kind === 'run') {
    const [program = '', ...args] = action.argv;
    spawn(program, args, { stdio: 'inherit' }).on('error', ({ message }) => {
      process.stderr.write(`${program}: ${message}\n`);
    });
  }
  client.end();
  client.resume();
  return undefined;
}
