import { once } from 'node:events';
import { constants, fsyncSync, openSync, writeSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';

import { RESPONSE_BYTES } from './wire-load.ts';

/**
 * The least that three processes must do for a replicated write by one client: one round trip over plain TCP, and one
 * synchronous write each. It has no algorithm, encryption or threads, so it shows the limit of the machine.
 */
export interface BareMemberOptions {
  readonly path: string;
  readonly port: number;
  /** Empty for a follower. */
  readonly followerPorts: readonly number[];
}

const HOST = '127.0.0.1';
const BLOCK = Buffer.alloc(64 * 1024);
const LOG_BYTES = 128 * BLOCK.length;

/** Returns a function that appends durably to a preallocated ring. */
function openLog(path: string): (data: Buffer) => void {
  const zeros = openSync(path, 'w');
  for (let at = 0; at < LOG_BYTES; at += BLOCK.length) {
    writeSync(zeros, BLOCK);
  }
  fsyncSync(zeros);
  const fd = openSync(path, constants.O_RDWR | constants.O_DSYNC);
  let offset = 0;
  return (data) => {
    offset = (offset + writeSync(fd, data, 0, data.length, offset)) % LOG_BYTES;
  };
}

/** A follower acknowledges data by echoing it. The leader responds after its own write and the first echo. */
function lead(
  append: (data: Buffer) => void,
  followers: readonly Socket[],
): (client: Socket, request: Buffer) => void {
  let sentBytes = 0;
  let respond: (() => void) | undefined;
  for (const follower of followers) {
    follower.on('data', () => {
      if (follower.bytesRead === sentBytes) {
        respond?.();
        respond = undefined;
      }
    });
  }
  return (client, request) => {
    followers.forEach((follower) => follower.write(request));
    sentBytes += request.length;
    append(request);
    // A request starts with its number and the kind 1, which is also the response for a success.
    respond = () => client.write(request.subarray(0, RESPONSE_BYTES));
  };
}

const [{ path, port, followerPorts }] = (await once(process, 'message')) as [BareMemberOptions];
const append = openLog(path);
const followers = followerPorts.map((to) =>
  connect({ host: HOST, port: to, noDelay: true }).on('error', () => undefined),
);
const onData =
  followers.length > 0
    ? lead(append, followers)
    : (leader: Socket, data: Buffer): void => {
        append(data);
        leader.write(data);
      };
const server = createServer({ noDelay: true }, (socket) => {
  socket.on('data', (data: Buffer) => onData(socket, data)).on('error', () => undefined);
});
server.listen(port, HOST, () => process.send?.({}));
