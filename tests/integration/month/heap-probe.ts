import { once } from 'node:events';
import { createWriteStream } from 'node:fs';

import { WebSocket } from 'ws';

import { waitUntil } from '@skep/lab';

/**
 * node heap-probe.ts PID [FILE]: collects the garbage of a Node process on this lab host, and prints the size of its
 * main thread's heap in bytes. FILE receives a heap snapshot. It must run in the host's network namespace.
 */
const [pid, file] = process.argv.slice(2);
const WAIT = { timeoutMs: 30_000, everyMs: 50 };

async function inspectorUrl(): Promise<string | undefined> {
  const response = await fetch('http://127.0.0.1:9229/json/list').catch(() => undefined);
  const targets = (await response?.json()) as { webSocketDebuggerUrl: string }[] | undefined;
  return targets?.[0]?.webSocketDebuggerUrl;
}

process.kill(Number(pid), 'SIGUSR1');
await waitUntil('the inspector listens', async () => (await inspectorUrl()) !== undefined, WAIT);
const socket = new WebSocket((await inspectorUrl()) ?? '', { maxPayload: 0 });
await once(socket, 'open');
const snapshot = file === undefined ? undefined : createWriteStream(file);
let respond: (result: unknown) => void = () => undefined;
socket.on('message', (data: Buffer) => {
  const message = JSON.parse(data.toString()) as {
    id?: number;
    result?: unknown;
    params?: { chunk?: string };
  };
  if (message.id === undefined) {
    snapshot?.write(message.params?.chunk ?? '');
  } else {
    respond(message.result);
  }
});

function call(method: string, params: object = {}): Promise<unknown> {
  socket.send(JSON.stringify({ id: 1, method, params }));
  return new Promise((resolve) => (respond = resolve));
}

await call('HeapProfiler.collectGarbage');
const { usedSize } = (await call('Runtime.getHeapUsage')) as { usedSize: number };
if (snapshot !== undefined) {
  await call('HeapProfiler.takeHeapSnapshot');
  snapshot.end();
}
// The next process needs the port.
const expression = "void setTimeout(() => process.getBuiltinModule('node:inspector').close(), 100)";
await call('Runtime.evaluate', { expression });
socket.close();
await waitUntil('the inspector has closed', async () => (await inspectorUrl()) === undefined, WAIT);
process.stdout.write(String(usedSize));
