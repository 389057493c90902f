import { SwarmError } from '@skep/kernel';
import koffi from 'koffi';

/**
 * Traffic generator and sink. It uses blocking system calls, so its own overhead is small and equal on every network
 * path. Prints one line of JSON at exit, and a server prints `ready` first. Usage:
 * traffic.ts sink tcp|udp PORT | send tcp|udp ADDRESS PORT SECONDS | echo PORT | ask ADDRESS PORT COUNT | end PORT
 * | names ADDRESS COUNT CONCURRENCY NAME...
 */
const libc = koffi.load('libc.so.6');
const call = {
  socket: libc.func('int socket(int domain, int type, int protocol)'),
  setsockopt: libc.func('int setsockopt(int fd, int level, int name, const void *value, uint length)'),
  bind: libc.func('int bind(int fd, const void *address, uint length)'),
  listen: libc.func('int listen(int fd, int backlog)'),
  accept: libc.func('int accept(int fd, void *address, void *length)'),
  connect: libc.func('int connect(int fd, const void *address, uint length)'),
  send: libc.func('long send(int fd, const void *buffer, size_t length, int flags)'),
  recv: libc.func('long recv(int fd, void *buffer, size_t length, int flags)'),
  close: libc.func('int close(int fd)'),
} as Readonly<Record<string, (...args: readonly unknown[]) => number>>;

type Protocol = 'tcp' | 'udp';

const SOL_SOCKET = 1;
const SO_REUSEADDR = 2;
const SO_RCVTIMEO = 20;
const IPPROTO_TCP = 6;
const TCP_CONGESTION = 13;
const BLOCK_BYTES = 128 * 1024;
/** An MTU of 1450 minus the IP (20) and UDP (8) headers. */
const DATAGRAM_BYTES = 1422;
const IDLE_TIMEOUT_SECONDS = 1;
/** How long a server waits for a client, so that it does not outlive a failed measurement. */
const ACCEPT_TIMEOUT_SECONDS = 20;
const BLOCKS_PER_CLOCK_READ = 64;

function invoke(name: string, ...args: readonly unknown[]): number {
  const result = call[name]?.(...args) ?? -1;
  if (result < 0) {
    throw new SwarmError('unavailable', `${name} failed (${String(koffi.errno())})`);
  }
  return result;
}

function socketName(address: string, port: number): Buffer {
  const name = Buffer.alloc(16);
  name.writeUInt16LE(2, 0);
  name.writeUInt16BE(port, 2);
  Buffer.from(address.split('.').map(Number)).copy(name, 4);
  return name;
}

function open(protocol: Protocol): number {
  const fd = invoke('socket', 2, protocol === 'tcp' ? 1 : 2, 0);
  if (protocol === 'tcp') {
    // The host's default congestion control may pace packets, which would hide the cost of the path.
    invoke('setsockopt', fd, IPPROTO_TCP, TCP_CONGESTION, Buffer.from('reno'), 4);
  }
  return fd;
}

function connected(protocol: Protocol, address: string, port: number): number {
  const fd = open(protocol);
  invoke('connect', fd, socketName(address, port), 16);
  return fd;
}

function serving(protocol: Protocol, port: number): number {
  const fd = open(protocol);
  const on = Buffer.alloc(4);
  on.writeInt32LE(1);
  invoke('setsockopt', fd, SOL_SOCKET, SO_REUSEADDR, on, 4);
  invoke('bind', fd, socketName('0.0.0.0', port), 16);
  if (protocol === 'tcp') {
    invoke('listen', fd, 128);
  }
  setReceiveTimeout(fd, ACCEPT_TIMEOUT_SECONDS);
  process.stdout.write('ready\n');
  return fd;
}

function setReceiveTimeout(fd: number, seconds: number): void {
  const limit = Buffer.alloc(16);
  limit.writeBigInt64LE(BigInt(seconds), 0);
  invoke('setsockopt', fd, SOL_SOCKET, SO_RCVTIMEO, limit, 16);
}

/** CPU time of this process since `start`. It includes kernel time, which is most of a packet's cost. */
function cpuMsSince(start: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1000;
}

/** Receives until the sender stops. */
function sink(protocol: Protocol, port: number): object {
  const listener = serving(protocol, port);
  const fd = protocol === 'tcp' ? invoke('accept', listener, null, null) : listener;
  const buffer = Buffer.alloc(BLOCK_BYTES);
  let bytes = invoke('recv', fd, buffer, buffer.length, 0);
  setReceiveTimeout(fd, IDLE_TIMEOUT_SECONDS);
  const [startMs, startCpu] = [performance.now(), process.cpuUsage()];
  let endMs = startMs;
  for (let blocks = 1; ; blocks += 1) {
    const length = call['recv']?.(fd, buffer, buffer.length, 0) ?? 0;
    // A one-byte datagram marks the end.
    if (length <= 1) {
      return { bytes, bitsPerSecond: (bytes * 8000) / (endMs - startMs), cpuMs: cpuMsSince(startCpu) };
    }
    bytes += length;
    if (blocks % BLOCKS_PER_CLOCK_READ === 0) {
      endMs = performance.now();
    }
  }
}

function send(protocol: Protocol, address: string, port: number, seconds: number): object {
  const fd = connected(protocol, address, port);
  const block = Buffer.alloc(protocol === 'tcp' ? BLOCK_BYTES : DATAGRAM_BYTES);
  const startCpu = process.cpuUsage();
  const endMs = performance.now() + seconds * 1000;
  while (performance.now() < endMs) {
    for (let blocks = 0; blocks < BLOCKS_PER_CLOCK_READ; blocks += 1) {
      call['send']?.(fd, block, block.length, 0);
    }
  }
  if (protocol === 'udp') {
    call['send']?.(fd, block, 1, 0);
  }
  invoke('close', fd);
  return { cpuMs: cpuMsSince(startCpu) };
}

/** Echoes one message per connection, until a connection sends nothing. */
function echo(port: number): object {
  const listener = serving('tcp', port);
  const buffer = Buffer.alloc(64);
  for (;;) {
    const fd = invoke('accept', listener, null, null);
    const length = invoke('recv', fd, buffer, buffer.length, 0);
    if (length === 0) {
      return {};
    }
    invoke('send', fd, buffer, length, 0);
    invoke('close', fd);
  }
}

/** Stops the {@link echo} server in this namespace. */
function end(port: number): object {
  invoke('close', connected('tcp', '127.0.0.1', port));
  return {};
}

/** Measures the latency of sequential small requests, each on a new connection. */
function measureRequests(address: string, port: number, count: number): object {
  const buffer = Buffer.alloc(64);
  const latenciesUs = Array.from({ length: count }, () => {
    const startMs = performance.now();
    const fd = connected('tcp', address, port);
    invoke('send', fd, buffer, buffer.length, 0);
    invoke('recv', fd, buffer, buffer.length, 0);
    const took = (performance.now() - startMs) * 1000;
    invoke('close', fd);
    return took;
  });
  return percentiles(latenciesUs);
}

/** Measures DNS latency and throughput, with batches of concurrent queries. */
function measureDns(
  address: string,
  count: number,
  concurrency: number,
  hostnames: readonly string[],
): object {
  const fd = connected('udp', address, 53);
  setReceiveTimeout(fd, IDLE_TIMEOUT_SECONDS);
  const questions = Array.from({ length: concurrency }, (_, index) =>
    question(index, hostnames[index % hostnames.length] ?? ''),
  );
  const buffer = Buffer.alloc(4096);
  const latenciesUs: number[] = [];
  const beganMs = performance.now();
  while (latenciesUs.length < count) {
    const startMs = performance.now();
    questions.forEach((one) => invoke('send', fd, one, one.length, 0));
    questions.forEach(() => {
      invoke('recv', fd, buffer, buffer.length, 0);
      if (buffer.readUInt16BE(6) === 0) {
        throw new SwarmError('not_found', 'a name that is to be known has no address');
      }
      latenciesUs.push((performance.now() - startMs) * 1000);
    });
  }
  return {
    perSecond: (latenciesUs.length * 1000) / (performance.now() - beganMs),
    ...percentiles(latenciesUs),
  };
}

/** A query for the IPv4 address of a name (RFC 1035 4.1). */
function question(id: number, name: string): Buffer {
  const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]);
  return Buffer.from([id >> 8, id & 0xff, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, 1, 0, 1]);
}

function percentiles(values: readonly number[]): { readonly medianUs: number; readonly p99Us: number } {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (part: number): number => sorted[Math.floor((sorted.length - 1) * part)] ?? Number.NaN;
  return { medianUs: at(0.5), p99Us: at(0.99) };
}

function runCommand([command = '', ...args]: readonly string[]): object {
  const [first = '', second = '', third = ''] = args;
  switch (command) {
    case 'sink':
      return sink(first as Protocol, Number(second));
    case 'send':
      return send(first as Protocol, second, Number(third), Number(args[3]));
    case 'echo':
      return echo(Number(first));
    case 'end':
      return end(Number(first));
    case 'ask':
      return measureRequests(first, Number(second), Number(third));
    case 'names':
      return measureDns(first, Number(second), Number(third), args.slice(3));
    default:
      throw new SwarmError('invalid_argument', `there is no traffic "${command}"`);
  }
}

process.stdout.write(`${JSON.stringify(runCommand(process.argv.slice(2)))}\n`);
