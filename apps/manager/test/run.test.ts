import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { StreamRequest } from '@skep/controlplane';

import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

const PATH = '/services/web/run';

let cluster: FakeCluster;
let server: TestApiServer;
let requests: StreamRequest[];
let source: FakeStream;

beforeEach(async () => {
  cluster = new FakeCluster(1);
  requests = [];
  source = new FakeStream();
  cluster.first.streams = (request) => {
    requests.push(request);
    return source;
  };
  server = await TestApiServer.start(cluster.first);
});

afterEach(() => server.stop());

test('an operator may not run a one-off task', async () => {
  const socket = server.socket(PATH, await server.bearer('operator'));
  await until(() => socket.refusal !== undefined);
  expect(socket.refusal?.status).toBe(403);
});

test.each([
  [{ env: ['NAME'] }, 'NAME=value'],
  [{ workingDir: 'data' }, 'absolute path'],
  [{ timeoutMs: 0 }, 'omit it for no limit'],
  [{ privileged: true }, 'privileged'],
])('rejects %j before anything is created', async (fields, message) => {
  const socket = await server.socket(PATH, await server.bearer('deployer')).open();
  socket.send({ t: 'start', ...fields });
  expect(await socket.frame('err')).toMatchObject({ message: expect.stringContaining(message) });
  expect(requests).toEqual([]);
});

test('stops reading input that the task does not consume, and ends the task with its token', async () => {
  const socket = await server.socket(PATH, await server.bearer('deployer')).open();
  socket.send({ t: 'start', cmd: ['cat'] });
  await until(() => requests.length === 1);
  expect(requests).toMatchObject([{ kind: 'run', service: 'web', options: { cmd: ['cat'] } }]);
  const megabyte = Buffer.alloc(1024 * 1024);
  [1, 2, 3, 4].forEach(() => socket.ws.send(megabyte));
  await until(() => source.sent.length >= 2);
  source.emit({ type: 'consumed', bytes: megabyte.length });
  expect(await socket.frame('ack')).toMatchObject({ bytes: megabyte.length });
  await until(() => source.sent.length >= 3);
  await server.bearer('viewer');
  expect(source.sent).toHaveLength(3);
  cluster.commit((tx) => tx.list('apiToken').forEach(({ id }) => tx.remove('apiToken', id)));
  await until(() => source.isClosed);
});
