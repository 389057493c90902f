import { readFile } from 'node:fs/promises';
import { endianness } from 'node:os';

import { listTcpListeners } from './socket-diag.ts';

/** The TCP traffic of a network namespace. */
export interface TcpActivity {
  /** The number of incoming connections since the namespace was created. */
  readonly acceptedTotal: number;
  /** The established connections with IPv4 peers. */
  readonly connections: readonly { readonly localPort: number; readonly peer: string }[];
}

/** An established socket in `tcp` or `tcp6`. A dual-stack socket has a prefix before an IPv4 address. */
const ESTABLISHED = /^ *\d+: \w+:(\w{4}) (?:0{16}(?:FFFF0000|0000FFFF))?(\w{8}):\w{4} 01 /gm;

/** Reads the activity in the namespace of a process. Rejects if the process has exited. */
export async function readTcpActivity(pid: number, hasConnections: boolean): Promise<TcpActivity> {
  const [counters, sockets] = await Promise.all([
    readTable(pid, 'snmp'),
    hasConnections ? readSockets(pid) : '',
  ]);
  const [names = [], values = []] = (counters.match(/^Tcp:.*/gm) ?? []).map((line) => line.split(' '));
  return {
    acceptedTotal: Number(values[names.indexOf('PassiveOpens')] ?? 0),
    connections: [...sockets.matchAll(ESTABLISHED)].map(([, port = '', address = '']) => ({
      localPort: Number.parseInt(port, 16),
      peer: parseAddress(address),
    })),
  };
}

/** A listening TCP socket that IPv4 clients can reach. The address is `0.0.0.0` for a wildcard of either family. */
export interface TcpListener {
  readonly address: string;
  readonly port: number;
}

/** An IPv4 address, also mapped to IPv6, or the IPv6 wildcard. */
const REACHABLE = /^(?:0{20}ffff|0{24}(?=0{8}))?(\w{8})$/;
const LISTENING = /^ *\d+: (?:0{16}(?:FFFF0000|0000FFFF)|0{24}(?=0{8}))?(\w{8}):(\w{4}) \w+:\w{4} 0A /gm;

/** Reads the listeners in the namespace of a process. Unlike a connection, this is invisible to the application. */
export async function readTcpListeners(pid: number): Promise<TcpListener[]> {
  const listed = listTcpListeners(pid)?.flatMap(({ address, port }) => {
    const ipv4 = REACHABLE.exec(address)?.[1];
    return ipv4 === undefined ? [] : { address: Buffer.from(ipv4, 'hex').join('.'), port };
  });
  return listed ?? readListenersFromProc(pid);
}

async function readListenersFromProc(pid: number): Promise<TcpListener[]> {
  return [...(await readSockets(pid)).matchAll(LISTENING)].map(([, address = '', port = '']) => ({
    address: parseAddress(address),
    port: Number.parseInt(port, 16),
  }));
}

const readTable = (pid: number, name: string): Promise<string> =>
  readFile(`/proc/${String(pid)}/net/${name}`, 'utf8');

/** The kernel walks the socket table of the whole host for each file. A kernel without IPv6 has no `tcp6`. */
async function readSockets(pid: number): Promise<string> {
  return (await Promise.all([readTable(pid, 'tcp'), readTable(pid, 'tcp6').catch(() => '')])).join('');
}

function parseAddress(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  return (endianness() === 'LE' ? bytes.reverse() : bytes).join('.');
}
