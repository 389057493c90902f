import { createServer, type Server, type Socket } from 'node:net';

import { errorMessage } from '@skep/kernel';
import { pino } from 'pino';

import { createRaftHandle } from '../../consensus/driver/raft-client.ts';
import type { RaftStartOptions } from '../../consensus/driver/raft-handle.ts';
import { RESPONSE_BYTES, REQUEST_HEAD_BYTES } from './wire-load.ts';

/** A benchmark member process: a replicated key-value table behind a plain TCP port. */
const handle = createRaftHandle({ logger: pino({ level: 'warn' }, pino.destination(2)) });
const table = new Map<number, Uint8Array>();
let applied = 0;
let server: Server | undefined;
let waiting: { logIndex: number; run: () => void }[] = [];

handle.onCommitted(({ entries, snapshot }) => {
  for (const { data } of entries) {
    if (data.length > 4) {
      table.set(Buffer.from(data.buffer, data.byteOffset, 4).readUInt32LE(0), data);
    }
  }
  applied = entries.at(-1)?.logIndex ?? snapshot?.logIndex ?? 0;
  handle.applied(applied);
  if (waiting.length > 0) {
    const due = waiting.filter((item) => item.logIndex <= applied);
    waiting = waiting.filter((item) => item.logIndex > applied);
    due.forEach((item) => {
      item.run();
    });
  }
});
handle.onFailure((error) => {
  process.stderr.write(`a member has failed: ${errorMessage(error)}\n`);
});
handle.snapshotNeeded(() => Promise.resolve(Buffer.concat([...table.values()])));

async function linearizableRead(key: number): Promise<Uint8Array | undefined> {
  const logIndex = await handle.readIndex();
  if (logIndex > applied) {
    await new Promise<void>((run) => waiting.push({ logIndex, run }));
  }
  return table.get(key);
}

/** Serves a client connection. The responses of one event loop iteration share one write. */
function serve(socket: Socket): void {
  let rest: Buffer = Buffer.alloc(0);
  let outgoing: Buffer[] = [];
  const respond = (number: number, isDone: boolean): void => {
    const frame = Buffer.allocUnsafe(RESPONSE_BYTES);
    frame.writeUInt32LE(number, 0);
    frame.writeUInt8(isDone ? 1 : 0, 4);
    if (outgoing.length === 0) {
      setImmediate(() => {
        socket.write(Buffer.concat(outgoing));
        outgoing = [];
      });
    }
    outgoing.push(frame);
  };
  const execute = (number: number, work: Promise<unknown>): void => {
    work.then(
      () => {
        respond(number, true);
      },
      () => {
        respond(number, false);
      },
    );
  };
  socket.on('data', (chunk) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    let at = 0;
    while (at + REQUEST_HEAD_BYTES <= rest.length) {
      const end = at + REQUEST_HEAD_BYTES + rest.readUInt32LE(at + 5);
      if (end > rest.length) {
        break;
      }
      const number = rest.readUInt32LE(at);
      if (rest[at + 4] === 1) {
        // The key and the value.
        const data = rest.subarray(at + REQUEST_HEAD_BYTES - 4, end);
        execute(number, handle.propose(data, { timeoutMs: 20_000 }));
      } else {
        execute(number, linearizableRead(rest.readUInt32LE(at + 9)));
      }
      at = end;
    }
    rest = rest.subarray(at);
  });
  socket.on('error', () => {
    socket.destroy();
  });
}

type Command =
  | { readonly op: 'start'; readonly options: RaftStartOptions; readonly port: number }
  | { readonly op: 'status' }
  | { readonly op: 'stop' };

async function handleCommand(command: Command): Promise<unknown> {
  switch (command.op) {
    case 'start':
      server = createServer(serve).listen(command.port, '127.0.0.1');
      return handle.start(command.options);
    case 'status':
      return handle.status();
    case 'stop':
      server?.close();
      return handle.stop();
  }
}

process.on('message', (command: Command) => {
  handleCommand(command).then(
    (value) => process.send?.({ value }),
    (error: unknown) => process.send?.({ error: String(error) }),
  );
});
