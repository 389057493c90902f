import { readFile } from 'node:fs/promises';
import { endianness } from 'node:os';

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
  const read = (name: string): Promise<string> => readFile(`/proc/${String(pid)}/net/${name}`, 'utf8');
  // The kernel walks the socket table of the whole host for each of these. A kernel without IPv6 has no `tcp6`.
  const tables = hasConnections ? [read('tcp'), read('tcp6').catch(() => '')] : [];
  const [counters, ...sockets] = await Promise.all([read('snmp'), ...tables]);
  const [names = [], values = []] = (counters.match(/^Tcp:.*/gm) ?? []).map((line) => line.split(' '));
  return {
    acceptedTotal: Number(values[names.indexOf('PassiveOpens')] ?? 0),
    connections: [...sockets.join('').matchAll(ESTABLISHED)].map(([, port = '', address = '']) => {
      const bytes = Buffer.from(address, 'hex');
      return {
        localPort: Number.parseInt(port, 16),
        peer: (endianness() === 'LE' ? bytes.reverse() : bytes).join('.'),
      };
    }),
  };
}
