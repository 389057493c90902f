import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Host } from '../lab/host.ts';

/** A proxy that is configured by hand with the same domains, certificates and task as Skep's. */
export interface Peer {
  readonly name: string;
  readonly ports: Readonly<Record<'http' | 'https', number>>;
  /** Writes the configuration and returns the arguments. */
  readonly configure: (setup: PeerSetup) => string[];
}

interface PeerSetup {
  readonly directory: string;
  readonly ports: Peer['ports'];
  /** The task's address and port. */
  readonly target: string;
  readonly skepConfig: string;
  readonly sites: readonly { readonly host: string; readonly pemFile: string }[];
}

function write(directory: string, name: string, content: string): string {
  const path = join(directory, name);
  writeFileSync(path, content);
  return path;
}

/** The fastest usual configuration: one map lookup, and only the two headers that every proxy adds. */
function haproxy({ directory, ports, target, sites }: PeerSetup, globals = '', defaults = ''): string[] {
  const certificates = write(
    directory,
    'list',
    sites.map(({ host, pemFile }) => `${pemFile} ${host}\n`).join(''),
  );
  const map = write(directory, 'map', sites.map(({ host }, index) => `${host} b${String(index)}\n`).join(''));
  const config = [
    `global\n${globals}`,
    'defaults\n  mode http\n  timeout connect 2s\n  timeout client 1m\n  timeout server 1m',
    defaults,
    `frontend web\n  bind :${String(ports.http)}\n  bind :${String(ports.https)} ssl crt-list ${certificates} alpn h2,http/1.1`,
    '  option forwardfor\n  http-request set-header x-forwarded-proto %[ssl_fc,iif(https,http)]',
    `  use_backend %[req.hdr(host),field(1,:),lower,map(${map})]`,
    ...sites.map((_, index) => `backend b${String(index)}\n  server task ${target}`),
  ];
  return ['-f', write(directory, 'haproxy.cfg', `${config.join('\n')}\n`)];
}

/** The same with Skep's buffer size and retries, for which HAProxy copies the buffer of each request. */
function retryingHaproxy(setup: PeerSetup): string[] {
  const lineOf = (pattern: RegExp): string => pattern.exec(setup.skepConfig)?.[0] ?? '';
  return haproxy(setup, lineOf(/tune\.bufsize.*/), lineOf(/retry-on.*/));
}

export const PEERS: readonly Peer[] = [
  { name: 'HAProxy by hand', ports: { http: 8180, https: 8143 }, configure: haproxy },
  {
    name: 'HAProxy with retries',

    ports: { http: 8480, https: 8543 },
    configure: retryingHaproxy,
  },
];

/** Starts a peer with the certificates of Skep's proxy, and returns its parent's PID. It ends with the host. */
export function startPeer(peer: Peer, host: Host, target: string): number {
  const proxyDirectory = join(host.paths.runRoot, 'proxy');
  const sites = readFileSync(join(proxyDirectory, 'certificates.list'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(' '))
    .map(([file = '', name = '']) => ({ host: name, pemFile: join(proxyDirectory, file) }))
    .filter((site) => site.host.endsWith('.test'));
  const directory = join(host.paths.runRoot, `peer-${String(peer.ports.http)}`);
  const skepConfig = readFileSync(join(proxyDirectory, 'haproxy.cfg'), 'utf8');
  mkdirSync(directory);
  const [program = '', ...args] = host.enter([
    'haproxy',
    ...peer.configure({ directory, ports: peer.ports, target, sites, skepConfig }),
  ]);
  const child = spawn(program, args, { stdio: 'ignore' });
  child.unref();
  return child.pid ?? 0;
}
