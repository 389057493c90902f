import { readFile, stat } from 'node:fs/promises';
import { connect, isIP, type LookupFunction } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';

import { isErrno } from '@skep/io/fs';
import { parseDurationMs, SwarmError, errorMessage, present, type BackoffPolicy } from '@skep/kernel';
import {
  isRemoteLogDriver,
  logAddressOf,
  parseBooleanOption,
  type LogAddress,
  type RemoteLogDriver,
} from '@skep/model';

import type { NodeLogging } from '../../../api/engine-api.ts';
import type { ContainerRecord } from '../../../state/container-record.ts';
import { hasLargeAttributes, originOf, type LogOrigin } from '../log-settings.ts';
import type { LogMessage } from '../message-splitter.ts';
import type { LogSink } from '../spool-consumer.ts';
import { UdpConnection, UnixDatagramConnection } from './datagram-connections.ts';
import { fluentdEncoder } from './fluentd.ts';
import { gelfEncoder } from './gelf.ts';
import { journaldEncoder } from './journald.ts';
import { connectionError, resolveReceiver, type LogConnection } from './log-connection.ts';
import type { Batch, LogEncoder } from './log-encoder.ts';
import { StreamConnection } from './stream-connection.ts';
import { syslogEncoder } from './syslog.ts';

const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 5000;
const TLS_FILE_BYTES_MAX = 1024 ** 2;
/** Each datagram costs a system call, so a smaller batch keeps the event loop responsive. */
const BATCH_BYTES = { datagram: 32 * 1024, stream: 256 * 1024 };
/** A GELF receiver drains its socket more slowly, because it decompresses and parses each message. */
const UDP_BURST_DATAGRAMS = { syslog: 64, gelf: 16 };

type RemoteOrigin = LogOrigin & { readonly driver: RemoteLogDriver };

/** Returns the sink of a remote log driver. It connects when it has the first batch. */
export function openForwarder(
  origin: RemoteOrigin,
  node: NodeLogging | undefined,
): LogSink & Pick<LogForwarder, 'probe'> {
  const { driver, options } = origin;
  const address: LogAddress =
    driver === 'journald' && node?.journalSocket !== undefined
      ? { protocol: 'unixgram', path: node.journalSocket }
      : present(logAddressOf(driver, options), 'the validated log address');
  const option = `${driver}-address`;
  const isDefault = origin.isClusterDefault === true || options[option] === node?.options[option];
  return new LogForwarder(origin, address, origin.service !== undefined && !isDefault);
}

/** Implements `ContainerApi.checkLogReceiver`. A UDP receiver only needs a name that resolves. */
export async function checkReceiver(record: ContainerRecord, node: NodeLogging | undefined): Promise<void> {
  const origin = originOf(record, () => undefined);
  const { driver } = origin;
  if (!isRemoteLogDriver(driver)) {
    return;
  }
  try {
    await openForwarder({ ...origin, driver }, node).probe();
  } catch (cause: unknown) {
    const why = errorMessage(cause);
    throw new SwarmError(
      'unavailable',
      `failed to initialize logging driver ${driver}: ${why}; start the receiver, or correct its address`,
      {
        cause,
        details: { reason: 'start.log', params: { why } },
      },
    );
  }
}

class LogForwarder implements LogSink {
  readonly batchBytes: number;
  readonly backoff: BackoffPolicy;
  readonly #origin: RemoteOrigin;
  readonly #address: LogAddress;
  readonly #isRestricted: boolean;
  readonly #encode: LogEncoder;
  #batch: Batch = { packets: [] };
  #connection: LogConnection | undefined;
  #isClosed = false;

  /** @param isRestricted the address comes from a service, and not from the default of the cluster or the node. */
  constructor(origin: RemoteOrigin, address: LogAddress, isRestricted: boolean) {
    const isStream = address.protocol === 'tcp' || address.protocol === 'tls' || origin.driver === 'fluentd';
    this.batchBytes = BATCH_BYTES[isStream && !hasLargeAttributes(origin) ? 'stream' : 'datagram'];
    this.backoff = backoffOf(origin.options);
    this.#origin = origin;
    this.#address = address;
    this.#isRestricted = isRestricted;
    this.#encode = encoderOf(origin, address);
  }

  enqueue(messages: readonly LogMessage[]): void {
    this.#batch = messages.length === 0 ? { packets: [] } : this.#encode(messages);
  }

  async flush(): Promise<void> {
    if (this.#batch.packets.length === 0) {
      return;
    }
    try {
      if (this.#connection?.isBroken !== false) {
        this.#connection?.close();
        this.#connection = await this.#connect();
      }
      if (this.#isClosed) {
        throw connectionError('ECANCELED', 'the log is closed');
      }
      await this.#connection.send(this.#batch);
    } catch (error: unknown) {
      this.#connection?.close();
      this.#connection = undefined;
      throw error;
    }
  }

  async probe(): Promise<void> {
    const connection = await this.#connect();
    try {
      if (connection instanceof StreamConnection) {
        await connection.established();
      }
    } finally {
      connection.close();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  async #connect(): Promise<LogConnection> {
    const address = this.#address;
    if ('path' in address) {
      const mayBeDatagram = this.#origin.driver !== 'fluentd';
      try {
        if (mayBeDatagram) {
          return new UnixDatagramConnection(address.path);
        }
      } catch (error: unknown) {
        if (address.protocol === 'unixgram' || !isErrno(error, 'EPROTOTYPE')) {
          throw error;
        }
      }
      return new StreamConnection(connect(address.path), 'connect');
    }
    const { protocol, host, port } = address;
    const addresses = await resolveReceiver(host, this.#isRestricted);
    if (protocol === 'udp') {
      const burst = UDP_BURST_DATAGRAMS[this.#origin.driver === 'gelf' ? 'gelf' : 'syslog'];
      return new UdpConnection(present(addresses[0], 'a resolved address'), port, burst);
    }
    const lookup: LookupFunction = (_host, _options, callback) => setImmediate(callback, null, addresses);
    const target = { host, port, lookup, autoSelectFamily: true };
    if (protocol === 'tcp') {
      return new StreamConnection(connect(target), 'connect');
    }
    const tls = {
      ...(await tlsOptionsOf(this.#origin.options)),
      ...(isIP(host) === 0 && { servername: host }),
    };
    return new StreamConnection(connectTls({ ...target, ...tls }), 'secureConnect');
  }
}

function encoderOf(origin: RemoteOrigin, { protocol }: LogAddress): LogEncoder {
  switch (origin.driver) {
    case 'journald':
      return journaldEncoder(origin);
    case 'syslog':
      return syslogEncoder(origin, protocol === 'tls');
    case 'fluentd':
      return fluentdEncoder(origin);
    case 'gelf':
      return gelfEncoder(origin, protocol === 'udp');
  }
}

function backoffOf(options: LogOrigin['options']): BackoffPolicy {
  const seconds = options['gelf-tcp-reconnect-delay'] ?? '0';
  const wait = parseDurationMs(options['fluentd-retry-wait'] ?? `${seconds}s`);
  const baseMs = Math.max(RETRY_MS_MIN, wait.ok ? wait.value : 0);
  return { baseMs, maxMs: Math.max(baseMs, RETRY_MS_MAX) };
}

/** Reads the files for each connection, so that renewed certificates take effect. */
async function tlsOptionsOf(options: LogOrigin['options']): Promise<ConnectionOptions> {
  const result: ConnectionOptions = {
    rejectUnauthorized: parseBooleanOption(options['syslog-tls-skip-verify']) !== true,
  };
  const files = { ca: 'syslog-tls-ca-cert', cert: 'syslog-tls-cert', key: 'syslog-tls-key' };
  for (const name of ['ca', 'cert', 'key'] as const) {
    const path = options[files[name]];
    const stats = path ? await stat(path) : undefined;
    if (stats !== undefined && (!stats.isFile() || stats.size > TLS_FILE_BYTES_MAX)) {
      throw connectionError('EINVAL', `${files[name]} must be a regular file of at most 1 MiB`);
    }
    if (path) {
      result[name] = await readFile(path);
    }
  }
  return result;
}
