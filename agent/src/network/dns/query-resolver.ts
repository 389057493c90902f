import { createSocket } from 'node:dgram';
import { connect, isIP } from 'node:net';

import { SwarmError } from '@skep/kernel';

import { MessageSplitter, withLength } from './dns-framing.ts';

const DNS_PORT = 53;

export interface QueryOptions {
  readonly transport: 'udp' | 'tcp';
  readonly timeoutMs: number;
  /**
   * Returns a bound UDP socket for a resolver that the host cannot reach directly, else undefined. The query closes it.
   */
  readonly openSocketFor?: (server: string) => number | undefined;
}

/** Sends a query to one resolver. Rejects if it does not respond. */
export type QueryResolver = (message: Buffer, server: string, options: QueryOptions) => Promise<Buffer>;

/** {@link QueryResolver} over UDP or TCP. */
export const queryResolver: QueryResolver = (message, server, { transport, timeoutMs, openSocketFor }) => {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  const fd = openSocketFor?.(server);
  const close =
    transport === 'udp' || fd !== undefined
      ? queryUdp(message, server, { resolve, reject, fd })
      : queryTcp(message, server, { resolve, reject });
  const timer = setTimeout(() => {
    reject(new SwarmError('deadline_exceeded', `query to resolver ${server} timed out`));
  }, timeoutMs);
  return promise.finally(() => {
    clearTimeout(timer);
    close();
  });
};

interface Outcome {
  readonly resolve: (response: Buffer) => void;
  readonly reject: (error: Error) => void;
}

/** Returns a function that closes the socket. */
function queryUdp(
  message: Buffer,
  server: string,
  { resolve, reject, fd }: Outcome & { readonly fd: number | undefined },
): () => void {
  const socket = createSocket(isIP(server) === 6 ? 'udp6' : 'udp4');
  socket.on('error', reject);
  socket.on('message', (response) => {
    // Ignore a late or forged response with another ID. The right one may still arrive.
    if (response.length >= 12 && response.readUInt16BE(0) === message.readUInt16BE(0)) {
      resolve(response);
    }
  });
  // A connected socket receives datagrams from its peer only. Without a route to the server, the callback gets an
  // error, which its type omits.
  const onConnect = (failure?: Error): void => {
    if (failure instanceof Error) {
      reject(failure);
      return;
    }
    socket.send(message, (error) => {
      if (error !== null) {
        reject(error);
      }
    });
  };
  if (fd !== undefined) {
    socket.bind({ fd });
  }
  socket.connect(DNS_PORT, server, onConnect);
  return () => socket.close();
}

/** Returns a function that closes the socket. */
function queryTcp(message: Buffer, server: string, { resolve, reject }: Outcome): () => void {
  const socket = connect({ host: server, port: DNS_PORT });
  const splitter = new MessageSplitter();
  socket.on('error', reject);
  socket.on('end', () => {
    reject(new SwarmError('unavailable', `resolver ${server} closed the connection`));
  });
  socket.on('data', (data) => {
    const [first] = splitter.push(data);
    if (first !== undefined) {
      resolve(first);
    }
  });
  socket.on('connect', () => socket.write(withLength(message)));
  return () => socket.destroy();
}
