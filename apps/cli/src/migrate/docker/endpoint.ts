import { readFileSync } from 'node:fs';
import { connect as connectSocket, isIP } from 'node:net';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';

import { SwarmError, errorMessage } from '@skep/kernel';

import { parseSshAddress, renderSshAddress, type SshAddress } from '../../hosts/ssh-address.ts';
import { SshHost, type SshOptions } from '../../hosts/ssh.ts';

const TLS_PORT = 2376;
const CONNECT_TIMEOUT_MS = 15_000;
const KEEPALIVE_MS = 30_000;

/** Where a Docker Engine API listens. */
export type DockerAddress =
  | { readonly kind: 'unix'; readonly path: string }
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number }
  | ({ readonly kind: 'ssh' } & SshAddress);

export interface DialOptions extends SshOptions {
  /** The directory with `ca.pem`, `cert.pem` and `key.pem`. */
  readonly certPath?: string | undefined;
}

/** Opens connections to one engine. */
export interface Dialer {
  readonly name: string;
  dial(): Duplex;
  close(): void;
}

/** Parses a value of `DOCKER_HOST`. @throws SwarmError `invalid_argument`. */
export function parseDockerAddress(text: string): DockerAddress {
  if (text.startsWith('ssh://')) {
    return { kind: 'ssh', ...parseSshAddress(text) };
  }
  const path = /^(?:unix:\/\/)?(\/.+)$/.exec(text)?.[1];
  if (path !== undefined) {
    return { kind: 'unix', path };
  }
  const [, host, port = TLS_PORT] = /^tcp:\/\/(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?\/?$/i.exec(text) ?? [];
  if (host === undefined || Number(port) < 1 || Number(port) > 65_535) {
    throw new SwarmError(
      'invalid_argument',
      `invalid Docker address "${text}"; use unix:///var/run/docker.sock, ssh://user@host or tcp://host:2376`,
    );
  }
  return { kind: 'tcp', host: host.replace(/^\[|\]$/g, ''), port: Number(port) };
}

/** Returns the address of another node of the swarm: the same transport with that host, or SSH after a local socket. */
export function addressOfNode(manager: DockerAddress, host: string): DockerAddress {
  return manager.kind === 'unix' ? { kind: 'ssh', host } : { ...manager, host };
}

/** @throws SwarmError if SSH fails, or the TLS files are missing. */
export async function openDialer(address: DockerAddress, options: DialOptions): Promise<Dialer> {
  const close = (): void => undefined;
  switch (address.kind) {
    case 'unix':
      return { name: `unix://${address.path}`, dial: () => connectSocket(address.path), close };
    case 'tcp': {
      const { host, port } = address;
      const tls = { ...readTlsFiles(options.certPath), ...(isIP(host) === 0 ? { servername: host } : {}) };
      const dial = (): Duplex => {
        const socket = connectTls({ host, port, ...tls }).setKeepAlive(true, KEEPALIVE_MS);
        const timer = setTimeout(() => socket.destroy(new Error('timed out')), CONNECT_TIMEOUT_MS);
        const stop = (): void => clearTimeout(timer);
        return socket.once('secureConnect', stop).once('close', stop);
      };
      return { name: `tcp://${host}:${String(port)}`, dial, close };
    }
    case 'ssh': {
      const name = renderSshAddress(address);
      const ssh = await SshHost.connect(address, options).catch((error: unknown) => {
        throw new SwarmError('unavailable', `cannot reach ${name}: ${errorMessage(error)}`, { cause: error });
      });
      return { name, dial: () => ssh.dial('docker system dial-stdio'), close: () => ssh.close() };
    }
  }
}

function readTlsFiles(directory: string | undefined): Record<'ca' | 'cert' | 'key', string> {
  const remedy = 'set --cert-path to the directory with ca.pem, cert.pem and key.pem';
  if (directory === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `a tcp:// address requires TLS, because secrets pass through it; ${remedy}`,
    );
  }
  try {
    const read = (name: string): string => readFileSync(join(directory, `${name}.pem`), 'utf8');
    return { ca: read('ca'), cert: read('cert'), key: read('key') };
  } catch (error) {
    throw new SwarmError('invalid_argument', `${errorMessage(error)}; ${remedy}`, { cause: error });
  }
}
