import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, isIP, isIPv6 } from 'node:net';
import { connect as connectTls } from 'node:tls';

import type { AuditView } from '@skep/contract';
import { sleep } from '@skep/io/timers';
import { SwarmError, errorMessage, parseHostPort, unwrap } from '@skep/kernel';
import type { AuditDestination } from '@skep/model';

import { resolveHost, type SendOptions } from '../notifications/senders/egress-policy.ts';

const FACILITY_AUDIT = 13;
const SEVERITY = { notice: 5, warning: 4 };
const DATAGRAM_BYTES_MAX = 65_000;
/** The time in which a server that rejects the messages closes the connection, or its host returns an ICMP error. */
const REJECTION_MS = 200;

interface Server {
  readonly host: string;
  readonly address: string;
  readonly port: number;
  readonly signal: AbortSignal;
}

/** Formats an entry according to RFC 5424. The message is the entry as JSON. */
export function syslogMessage(entry: AuditView, hostname: string): Buffer {
  const priority = FACILITY_AUDIT * 8 + (entry.outcome === 'ok' ? SEVERITY.notice : SEVERITY.warning);
  const time = new Date(entry.atMs).toISOString();
  const header = `<${String(priority)}>1 ${time} ${field(hostname, 255)} skep-audit - ${field(entry.action, 32)} -`;
  return Buffer.from(`${header} ${JSON.stringify(entry)}`);
}

/** A header field has only printable ASCII characters. */
function field(text: string, length: number): string {
  return text.replaceAll(/[^!-~]/g, '_').slice(0, length) || '-';
}

/** @throws SwarmError with a message for the user. */
export async function sendSyslog(
  destination: Pick<AuditDestination, 'protocol' | 'host' | 'caPem'>,
  messages: readonly Buffer[],
  { egress, timeoutMs }: SendOptions,
): Promise<void> {
  const { host, port = 0 } = unwrap(parseHostPort(destination.host));
  const server = {
    host,
    port,
    address: await resolveHost(host, egress),
    signal: AbortSignal.timeout(timeoutMs),
  };
  try {
    await (destination.protocol === 'udp'
      ? sendDatagrams(server, messages)
      : sendStream(server, destination, messages));
  } catch (error) {
    const reason = server.signal.aborted
      ? `timed out after ${String(timeoutMs / 1000)}s`
      : errorMessage(error);
    throw new SwarmError('unavailable', `cannot send to ${destination.host}: ${reason.trim()}`, {
      cause: error,
    });
  }
}

/**
 * Sends the messages with octet counting (RFC 5425, RFC 6587). Syslog has no acknowledgements. Each batch therefore
 * has its own connection, and counts as delivered when the server closes its side after ours, without a reset.
 */
async function sendStream(
  { host, address, port, signal }: Server,
  { protocol, caPem }: Pick<AuditDestination, 'protocol' | 'caPem'>,
  messages: readonly Buffer[],
): Promise<void> {
  const tcp = connect({ host: address, port });
  const socket =
    protocol === 'tls'
      ? connectTls({ socket: tcp, host, ca: caPem, ...(isIP(host) === 0 && { servername: host }) })
      : tcp;
  const ended = once(socket.resume(), 'end', { signal });
  const rejected = ended.then(() => {
    throw new Error('the server closed the connection; check that it accepts this host and protocol');
  });
  const data = Buffer.concat(
    messages.flatMap((message) => [Buffer.from(`${String(message.length)} `), message]),
  );
  try {
    await Promise.race([rejected, new Promise((resolve) => void socket.write(data, resolve))]);
    await Promise.race([rejected, sleep(REJECTION_MS)]);
    socket.end();
    await ended;
  } finally {
    socket.on('error', () => undefined).destroy();
  }
}

async function sendDatagrams({ address, port, signal }: Server, messages: readonly Buffer[]): Promise<void> {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
  const failed = new Promise<never>((_, reject) => void socket.on('error', reject));
  try {
    socket.connect(port, address);
    await Promise.race([failed, once(socket, 'connect', { signal })]);
    for (const message of messages) {
      await new Promise<void>((resolve, reject) => {
        socket.send(message.subarray(0, DATAGRAM_BYTES_MAX), (error) => (error ? reject(error) : resolve()));
      });
    }
    await Promise.race([failed, sleep(REJECTION_MS)]);
  } finally {
    socket.close();
  }
}
