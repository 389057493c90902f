/** Finds the ports on which the host's own daemons listen. */
import { readdirSync, readlinkSync } from 'node:fs';
import { open, readFile, readlink, realpath } from 'node:fs/promises';

import { parseIp } from '@skep/kernel';

import { runChecked } from '../kernel/checked-child.ts';
import { listTcpListeners } from '../kernel/socket-diag.ts';

export interface ListenAddress {
  readonly protocol: string;
  readonly port: number;
  /** Absent for all addresses of both families. */
  readonly address?: string | undefined;
}

export interface HostListener extends ListenAddress {
  readonly daemon: 'ssh' | 'systemd' | 'other';
}

interface ListeningSocket extends ListenAddress {
  /** Absent for a socket of the kernel, or of a process that is not visible. */
  readonly owner?: { readonly name: string; readonly pid: number } | undefined;
}

const TCP_LISTEN = '0A';

/** Whether each TCP listener of the last poll, by inode, belongs to this process. */
let isOwnByInode = new Map<number, boolean>();

/** Leaves out our own listeners, because every node holds one for each published port. */
function foreignTcpListeners(): string[] | undefined {
  const listeners = listTcpListeners();
  if (listeners?.some(({ inode }) => !isOwnByInode.has(inode)) === true) {
    const own = ownDescriptors();
    isOwnByInode = new Map(listeners.map(({ inode }) => [inode, own.has(`socket:[${String(inode)}]`)]));
  }
  return listeners?.flatMap(({ port, inode }) =>
    isOwnByInode.get(inode) === true ? [] : `${String(port)} ${String(inode)}`,
  );
}

function ownDescriptors(): Set<string> {
  const targets = new Set<string>();
  for (const name of readdirSync('/proc/self/fd')) {
    try {
      targets.add(readlinkSync(`/proc/self/fd/${name}`));
    } catch {
      // It was closed in the meantime.
    }
  }
  return targets;
}

/**
 * Returns a text that changes when a TCP listener of another process, or a socket on one of `udpPorts`, opens or closes. It
 * is cheap to poll.
 */
export async function listenerFingerprint(udpPorts: ReadonlySet<number>): Promise<string> {
  const tcp = foreignTcpListeners();
  const tables = [
    ...(tcp === undefined ? ['tcp', 'tcp6'] : []),
    ...(udpPorts.size > 0 ? ['udp', 'udp6'] : []),
  ];
  const others = await Promise.all(tables.map((table) => readSocketTable(table, udpPorts)));
  return [...(tcp ?? []), ...others.flat()].join();
}

async function readSocketTable(table: string, udpPorts: ReadonlySet<number>): Promise<string[]> {
  const sockets: string[] = [];
  const isTcp = table.startsWith('tcp');
  // A kernel without IPv6 lacks its tables.
  const file = await open(`/proc/net/${table}`).catch(() => undefined);
  try {
    for await (const line of file?.readLines() ?? []) {
      const [row, local = '', , state, ...rest] = line.trim().split(/\s+/);
      if (isTcp && row !== 'sl' && state !== TCP_LISTEN) {
        // The kernel lists the listeners first. Any number of connections may follow.
        break;
      }
      if (isTcp || udpPorts.has(Number.parseInt(local.slice(-4), 16))) {
        const inode = rest[5] ?? '';
        sockets.push(`${local} ${inode}`);
      }
    }
  } finally {
    await file?.close();
  }
  return sockets;
}

/** Parses the output of `ss -Hlntup`. */
export function parseListeningSockets(listing: string): ListeningSocket[] {
  return listing.split('\n').flatMap((line) => {
    const [, protocol, host = '', port] = /^(tcp|udp)\s+\S+\s+\d+\s+\d+\s+(\S+):(\d+)\s/.exec(line) ?? [];
    const [, name, pid] = /users:\(\("(.*?)",pid=(\d+)/.exec(line) ?? [];
    const address = host.replaceAll(/^\[::ffff:(?=\d+\.)|%.*|[[\]]/g, '');
    const owner = name === undefined ? undefined : { name, pid: Number(pid) };
    return protocol === undefined
      ? []
      : [{ protocol, port: Number(port), address: parseIp(address) && address, owner }];
  });
}

/** Classifies a process of the host. Returns undefined for Docker, which hands a port over at once. */
export function daemonOf(name: string, commandLine: string): HostListener['daemon'] | undefined {
  if (name === 'dockerd' || name === 'docker-proxy') {
    return undefined;
  }
  // A session has the title "sshd: USER", and listens only for port forwarding.
  const isSession = commandLine.startsWith('sshd: ') && !commandLine.includes('[listener]');
  if ((name === 'sshd' && !isSession) || name === 'dropbear') {
    return 'ssh';
  }
  return name === 'systemd' ? 'systemd' : 'other';
}

/** Lists the listeners of this network namespace, except those of swarmd, its proxy and containers on the host network. */
export async function observeListeners(proxyRunDir?: string): Promise<HostListener[]> {
  const stdout = await runChecked({ command: 'ss', args: ['-Hlntup'] });
  const ownNamespace = await readlink('/proc/self/ns/pid');
  const proxyDirectory = proxyRunDir && (await realpath(proxyRunDir).catch(() => undefined));
  const classify = async (name: string, pid: number): Promise<HostListener['daemon'] | undefined> => {
    const proc = `/proc/${String(pid)}`;
    const isOurs =
      pid === process.pid ||
      (await readlink(`${proc}/ns/pid`)) !== ownNamespace ||
      (await readlink(`${proc}/cwd`)) === proxyDirectory;
    return isOurs ? undefined : daemonOf(name, await readFile(`${proc}/cmdline`, 'utf8'));
  };
  const listeners: HostListener[] = [];
  for (const { owner, ...socket } of parseListeningSockets(stdout)) {
    // The process may have exited in the meantime.
    const daemon =
      owner === undefined ? 'other' : await classify(owner.name, owner.pid).catch(() => undefined);
    if (daemon !== undefined) {
      listeners.push({ ...socket, daemon });
    }
  }
  return listeners;
}
