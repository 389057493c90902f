import { connect as connectTcp, type Socket } from 'node:net';

export interface LoadResult {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly errors: number;
}

/** Sends one request and resolves on its response. Many may be in flight. */
export type Send = (kind: 'write' | 'read', key: number) => Promise<void>;

/** A server under load, with a client for its protocol. */
export interface LoadTarget {
  /** Opens `count` connections and returns a sender for each. */
  readonly open: (
    count: number,
  ) => Promise<{ readonly senders: readonly Send[]; readonly close: () => void }>;
}

/** Clients share this many connections, as a program with one client library would. */
const CONNECTIONS_MAX = 16;
const KEYS = 1_000;

export interface LoadRun {
  readonly kind: 'write' | 'read';
  readonly clients: number;
  readonly valueBytes: number;
  readonly seconds: number;
}

/**
 * A closed-loop load generator: each client waits for a response before its next request. The first 500 ms are warm-up.
 */
export async function runLoad(target: LoadTarget, run: LoadRun): Promise<LoadResult> {
  const { senders, close } = await target.open(Math.min(run.clients, CONNECTIONS_MAX));
  const latencies: number[] = [];
  let errors = 0;
  const startMs = performance.now() + 500;
  const endMs = startMs + run.seconds * 1000;
  const client = async (number: number): Promise<void> => {
    const send = senders[number % senders.length] as Send;
    for (let key = number; performance.now() < endMs; key += run.clients) {
      const sentMs = performance.now();
      try {
        await send(run.kind, key % KEYS);
      } catch {
        errors += 1;
        continue;
      }
      const nowMs = performance.now();
      if (sentMs >= startMs && nowMs <= endMs) {
        latencies.push(nowMs - sentMs);
      }
    }
  };
  await Promise.all(Array.from({ length: run.clients }, (_, number) => client(number)));
  close();
  latencies.sort((a, b) => a - b);
  const at = (share: number): number => latencies[Math.floor(latencies.length * share)] ?? 0;
  return { perSecond: latencies.length / run.seconds, p50Ms: at(0.5), p99Ms: at(0.99), errors };
}

/**
 * The request header of the benchmark protocol: u32 request number, u8 kind, u32 value length, u32 key. The value
 * follows.
 */
export const REQUEST_HEAD_BYTES = 13;
export const RESPONSE_BYTES = 5;

/** A load target for a benchmark member. Like the etcd target, it uses plain TCP. */
export function memberTarget(port: number, valueBytes: number): LoadTarget {
  return {
    open: async (count) => {
      const sockets = await Promise.all(Array.from({ length: count }, () => connected(port)));
      return {
        senders: sockets.map((socket) => memberSender(socket, valueBytes)),
        close: () => {
          sockets.forEach((socket) => socket.destroy());
        },
      };
    },
  };
}

async function connected(port: number): Promise<Socket> {
  const socket = connectTcp({ host: '127.0.0.1', port, noDelay: true });
  await new Promise((resolve, reject) => {
    socket.once('connect', resolve).once('error', reject);
  });
  return socket;
}

function memberSender(socket: Socket, valueBytes: number): Send {
  const waiting = new Map<number, { resolve: () => void; reject: (error: Error) => void }>();
  let last = 0;
  let rest: Buffer = Buffer.alloc(0);
  socket.on('data', (chunk) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    let at = 0;
    for (; at + RESPONSE_BYTES <= rest.length; at += RESPONSE_BYTES) {
      const number = rest.readUInt32LE(at);
      const request = waiting.get(number);
      waiting.delete(number);
      if (rest[at + 4] === 1) {
        request?.resolve();
      } else {
        request?.reject(new Error('refused'));
      }
    }
    rest = rest.subarray(at);
  });
  let outgoing: Buffer[] = [];
  return (kind, key) =>
    new Promise<void>((resolve, reject) => {
      last += 1;
      const sentBytes = kind === 'write' ? valueBytes : 0;
      const frame = Buffer.allocUnsafe(REQUEST_HEAD_BYTES + sentBytes).fill(7);
      frame.writeUInt32LE(last, 0);
      frame.writeUInt8(kind === 'write' ? 1 : 2, 4);
      frame.writeUInt32LE(sentBytes, 5);
      frame.writeUInt32LE(key, 9);
      waiting.set(last, { resolve, reject });
      if (outgoing.length === 0) {
        setImmediate(() => {
          socket.write(Buffer.concat(outgoing));
          outgoing = [];
        });
      }
      outgoing.push(frame);
    });
}
