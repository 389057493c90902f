import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

import { WebSocket } from 'ws';

/**
 * node console-user.ts CA_FILE PASSWORD_FILE: for each line of its input, opens a console session as a browser does,
 * and prints a line when it has ended. It runs in the lab's client namespace.
 */
export interface Visit {
  readonly address: string;
  readonly service: string;
  /** The user closes the laptop: no sign-out, and no closing handshake. */
  readonly isAbandoned: boolean;
}

const [caFile = '', passwordFile = ''] = process.argv.slice(2);
const ca = readFileSync(caFile);
const TOPICS = ['cluster', 'nodes', 'services', 'tasks', 'stacks', 'networks', 'secrets', 'deployments'];
const PAGES = ['/me', '/events', '/audit', '/images', '/volumes', '/findings', '/usage/tasks'];

async function visit({ address, service, isAbandoned }: Visit): Promise<void> {
  const base = `${address}:8377/api/v1`;
  const headers = { cookie: '', 'x-requested-with': 'month' };
  const call = async (method: string, path: string, body?: object): Promise<unknown> => {
    const outgoing = request(`https://${base}${path}`, { method, headers, ca, agent: false });
    const [response] = (await once(outgoing.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
    const content = await text(response);
    if ((response.statusCode ?? 500) >= 400) {
      throw new Error(`${method} ${path}: ${String(response.statusCode)} ${content}`);
    }
    headers.cookie = response.headers['set-cookie']?.[0]?.split(';')[0] ?? headers.cookie;
    return content === '' ? undefined : JSON.parse(content);
  };
  /** Sends the frames, and resolves when the manager has sent the expected text. */
  const open = (path: string, frames: readonly object[], expected: string): Promise<WebSocket> =>
    new Promise((resolve, reject) => {
      const socket = new WebSocket(`wss://${base}${path}`, path === '/stream' ? 'console.v1' : [], {
        headers,
        ca,
      });
      let last = '';
      socket.on('open', () => frames.forEach((frame) => socket.send(JSON.stringify(frame))));
      socket.on('message', (data: Buffer) => {
        last = data.toString();
        if (last.includes(expected)) {
          resolve(socket);
        }
      });
      socket.on('error', reject).on('close', () => reject(new Error(`${path} closed after: ${last}`)));
    });

  await call('POST', '/session', { username: 'admin', password: readFileSync(passwordFile, 'utf8') });
  for (const page of PAGES) {
    await call('GET', page);
  }
  const { items } = (await call('GET', `/tasks?service=${service}`)) as {
    items: { id: string; status: { state: string } }[];
  };
  const task = items.find(({ status }) => status.state === 'running')?.id ?? '';
  const stats = { t: 'sub', id: 1, topic: 'stats', scope: { all: true }, every: 500 };
  const sockets = await Promise.all([
    open('/stream', [{ t: 'hello', v: 1, topics: TOPICS }, stats], '"stats"'),
    open('/logs/stream', [{ t: 'start', select: { services: [service] }, follow: true, tail: 5 }], 'started'),
    open(`/tasks/${task}/exec`, [{ t: 'start', cmd: ['sh', '-c', 'echo hello; read line'] }], 'hello'),
  ]);
  sockets.forEach((socket) => (isAbandoned ? socket.terminate() : socket.close()));
  if (!isAbandoned) {
    await call('DELETE', '/session');
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const result = await visit(JSON.parse(line) as Visit).then(() => 'ok', String);
  process.stdout.write(`${JSON.stringify(result)}\n`);
}
process.exit();
