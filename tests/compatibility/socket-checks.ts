import { expect } from 'vitest';

import type { ClientLab } from './client-lab.ts';
import type { ContractSession } from './contract-session.ts';
import type { ReleasedContract } from './released-contract.ts';
import { ReleasedSocket } from './released-socket.ts';
import { post } from './sample-cluster.ts';

interface SocketContext {
  readonly lab: ClientLab;
  readonly contract: ReleasedContract;
  /** The session of an administrator. */
  readonly session: ContractSession;
  /** Path of the socket, with its parameters filled in. */
  readonly path: string;
}

type SocketCheck = (context: SocketContext) => Promise<void>;

async function checkStream({ lab, contract, session: { headers }, path }: SocketContext): Promise<void> {
  const options = {
    path,
    headers,
    frames: contract.StreamClientFrame,
    protocol: contract.STREAM_SUBPROTOCOL,
  };
  using socket = new ReleasedSocket(lab, options, { t: 'hello', v: 1, topics: contract.STREAM_TOPICS });
  const welcome = await socket.waitFor('welcome');
  expect(welcome).toMatchObject({ user: { role: 'admin' }, quorum: true, resumed: false });
  expect(welcome['perms']).toEqual(expect.arrayContaining([...contract.ROLE_PERMISSIONS.admin]));
  for (const topic of contract.STREAM_TOPICS) {
    await socket.waitFor('snap', { topic, last: true });
  }
  const services = await socket.waitFor('snap', { topic: 'services' });
  expect(services['cols']).toEqual(expect.arrayContaining(['id', 'version', 'spec']));
  const body = { name: 'stream', data: btoa('one') };
  const { item } = (await post(lab.manager, '/api/v1/configs', body)) as { item: { id: string } };
  await expect
    .poll(() => socket.received.flatMap(({ ops }) => ops ?? []), { timeout: 60_000 })
    .toContainEqual([
      'configs',
      '+',
      item.id,
      expect.objectContaining({ spec: expect.anything() as unknown }),
    ]);
  socket.send({ t: 'sub', id: 1, topic: 'stats', scope: { all: true }, every: 500 });
  await socket.waitFor('stats', { id: 1 });
  socket.send({ t: 'unsub', id: 1 });
  socket.send({ t: 'ping', n: 7 });
  await socket.waitFor('pong', { n: 7 });
}

const checkLogs =
  (select: object): SocketCheck =>
  async ({ lab, contract, session: { headers }, path }) => {
    const options = { path, headers, frames: contract.LogsClientFrame };
    using socket = new ReleasedSocket(lab, options, { t: 'start', select, follow: false });
    await socket.waitFor('end');
    const line = [expect.any(String), 0, 1, null, 'hello', expect.any(Number)];
    expect(await socket.waitFor('l')).toEqual({ t: 'l', b: [line] });
  };

async function checkExec({ lab, contract, session: { headers }, path }: SocketContext): Promise<void> {
  const start = { t: 'start', tty: false, cmd: ['sh', '-c', 'echo out; exit 3'] };
  using socket = new ReleasedSocket(lab, { path, headers, frames: contract.ExecClientFrame }, start);
  await socket.waitFor('exit', { code: 3 });
  const taskId = /^\/tasks\/(\w+)/.exec(path)?.[1];
  expect(socket.received.slice(0, 3)).toMatchObject([
    { t: 'started', node: 'h1', ...(taskId === undefined ? {} : { taskId }) },
    { t: 'output', text: '\u0001out\n' },
    { t: 'exit' },
  ]);
}

async function checkRun({ lab, contract, session: { headers }, path }: SocketContext): Promise<void> {
  const frames = contract.RunStartFrame;
  using socket = new ReleasedSocket(
    lab,
    { path, headers, frames },
    { t: 'start', cmd: ['sh', '-c', 'exit 3'] },
  );
  await socket.waitFor('exit', { code: 3 });
}

async function checkPortForward({ lab, contract, session: { headers }, path }: SocketContext): Promise<void> {
  const frames = contract.PortForwardStartFrame;
  using socket = new ReleasedSocket(lab, { path, headers, frames }, { t: 'start', port: 80 });
  await socket.waitFor('started', { node: 'h1' });
}

/** A check for each WebSocket, by its name in the contract. */
export const SOCKET_CHECKS: Readonly<Record<string, SocketCheck>> = {
  stream: checkStream,
  logs: checkLogs({ services: ['web'] }),
  containerLogs: checkLogs({}),
  exec: checkExec,
  containerExec: checkExec,
  run: checkRun,
  portForward: checkPortForward,
};
