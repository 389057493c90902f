import { setTimeout as delay } from 'node:timers/promises';

import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';
import type { Task } from '@skep/model';

import { REORDER_MS } from '../src/ws/log-merger.ts';
import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer, type Frame, type TestSocket } from './test-api-server.ts';

const HELLO = { t: 'hello', v: 1, build: 'b', locale: 'en' };

let cluster: FakeCluster;
let server: TestApiServer;

beforeEach(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
});

afterEach(async () => {
  await server.stop();
});

function putTask(id: string, state: Task['status']['state'] = 'running', slot = 1): void {
  cluster.commit((tx) => {
    const existing = tx.get('task', id);
    const status = { state, atMs: tx.nowMs, message: state };
    if (existing !== undefined) {
      tx.patch('task', id, { status });
      return;
    }
    tx.create('task', {
      id,
      serviceId: 'svc',
      serviceName: 'web',
      slot,
      nodeId: cluster.first.nodeId,
      spec: { container: { image: 'busybox:1', env: ['A=CANARY'] } },
      specVersion: 1,
      status,
      desiredState: 'running',
      networks: [],
    });
  });
}

async function openStream(topics: readonly string[], resume?: unknown): Promise<TestSocket> {
  const socket = await server.socket('/stream', await server.bearer('viewer'), 'console.v1').open();
  expect(socket.ws.protocol).toBe('console.v1');
  socket.send({ ...HELLO, topics, ...(resume === undefined ? {} : { resume }) });
  await socket.frame('welcome');
  return socket;
}

/** Client-side replica of a topic's rows, built from stream frames as the protocol specifies. */
class Mirror {
  rev = -1;
  readonly rows = new Map<string, Record<string, unknown>>();
  #position = 0;

  read(frames: readonly Frame[], topic: string): this {
    for (const frame of frames.slice(this.#position)) {
      this.#position += 1;
      if (frame.t === 'snap' && frame['topic'] === topic) {
        this.rows.clear();
        const cols = frame['cols'] as string[];
        for (const row of frame['rows'] as unknown[][]) {
          const object = Object.fromEntries(cols.map((col, index) => [col, row[index]]));
          this.rows.set(String(object['id']), object);
        }
      }
      if (frame.t === 'snap' || frame.t === 'mark') {
        this.rev = frame['rev'] as number;
      }
      if (frame.t === 'delta') {
        expect(frame['prev']).toBe(this.rev);
        this.rev = frame['rev'] as number;
        for (const [kind, op, id, columns] of frame['ops'] as [string, string, string, object][]) {
          if (kind === topic) {
            this.#apply(op, id, columns);
          }
        }
      }
    }
    return this;
  }

  #apply(op: string, id: string, columns: object): void {
    if (op === '-') {
      this.rows.delete(id);
    } else {
      this.rows.set(id, { ...(op === '~' ? this.rows.get(id) : {}), ...columns });
    }
  }
}

describe('state stream', () => {
  test('sends a snapshot and then deltas, without sensitive values', async () => {
    putTask('t1');
    const socket = await openStream(['tasks', 'cluster', 'secrets']);
    await until('snapshots', () => socket.frames.filter(({ t }) => t === 'snap').length === 3);
    putTask('t2', 'starting', 2);
    putTask('t1', 'failed');
    cluster.commit((tx) => tx.remove('task', 't2'));
    const mirror = new Mirror();
    await until('the changes', () => mirror.read(socket.frames, 'tasks').rev === cluster.logIndex);
    expect([...mirror.rows.values()]).toMatchObject([
      { id: 't1', image: 'busybox:1', status: { state: 'failed' } },
    ]);
    const received = JSON.stringify(socket.frames);
    expect(received).not.toContain('CANARY');
    expect(received).not.toContain('SWMTKN');
  });

  test('a resuming client gets the missed deltas instead of a snapshot', async () => {
    putTask('t1');
    const first = await openStream(['tasks']);
    const mirror = new Mirror().read([await first.frame('welcome'), await first.frame('snap')], 'tasks');
    const { epoch } = await first.frame('welcome');
    first.ws.close();
    putTask('t1', 'failed');
    const second = await openStream(['tasks'], { epoch, rev: mirror.rev });
    expect(await second.frame('welcome')).toMatchObject({ resumed: true });
    await second.frame('delta');
    expect(second.frames.some(({ t }) => t === 'snap')).toBe(false);
    const resumed = new Mirror();
    resumed.rev = mirror.rev;
    resumed.rows.set('t1', { ...mirror.rows.get('t1') });
    expect([...resumed.read(second.frames, 'tasks').rows.values()]).toMatchObject([
      { status: { state: 'failed' } },
    ]);
  });

  test('a resuming client gets removals and no changes that it has seen', async () => {
    putTask('t1');
    putTask('t2', 'running', 2);
    const first = await openStream(['tasks']);
    const mirror = new Mirror().read([await first.frame('welcome'), await first.frame('snap')], 'tasks');
    const { epoch } = await first.frame('welcome');
    first.ws.close();
    cluster.commit((tx) => tx.remove('task', 't2'));
    const second = await openStream(['tasks'], { epoch, rev: mirror.rev });
    expect((await second.frame('delta'))['ops']).toEqual([['tasks', '-', 't2']]);
    const third = await openStream(['tasks'], { epoch, rev: (await second.frame('delta'))['rev'] });
    expect(await third.frame('welcome')).toMatchObject({ resumed: true });
    putTask('t3', 'running', 3);
    expect((await third.frame('delta'))['ops']).toMatchObject([['tasks', '+', 't3', {}]]);
    expect(third.frames.some(({ t }) => t === 'snap')).toBe(false);
  });

  test('an unknown epoch or a compacted revision gets a gap and a snapshot', async () => {
    const other = await openStream(['tasks'], { epoch: 'another', rev: 1 });
    expect(await other.frame('gap')).toMatchObject({ why: 'epoch' });
    await other.frame('snap');
    const { epoch } = await other.frame('welcome');
    const old = await openStream(['tasks'], { epoch, rev: 0 });
    expect(await old.frame('gap')).toMatchObject({ why: 'compacted' });
    await old.frame('snap');
  });

  test('reports quorum changes', async () => {
    const socket = await openStream(['tasks']);
    cluster.elect(undefined);
    await until('bad health', () =>
      socket.frames.some((frame) => frame.t === 'health' && frame['quorum'] === false),
    );
    cluster.elect(cluster.first);
    await until('good health', () => socket.frames.at(-1)?.['quorum'] === true);
  });

  test('sends no deltas to an idle client until it is active again', async () => {
    const socket = await openStream(['tasks']);
    await socket.frame('snap');
    socket.send({ t: 'idle' });
    socket.send({ t: 'ping', n: 1 });
    await socket.frame('pong');
    const before = socket.frames.length;
    putTask('t1');
    putTask('t1', 'failed');
    const other = await openStream(['tasks']);
    await other.frame('snap');
    expect(socket.frames.slice(before).filter(({ t }) => t === 'delta')).toEqual([]);
    socket.send({ t: 'active' });
    const delta = await socket.frame('delta', before);
    expect(delta['ops']).toMatchObject([['tasks', '+', 't1', { status: { state: 'failed' } }]]);
  });

  test('rejects invalid frames, unauthenticated clients and unknown paths', async () => {
    const socket = await server.socket('/stream', await server.bearer('viewer')).open();
    socket.ws.send('{"t":"nonsense"}');
    expect(await socket.frame('error')).toMatchObject({ code: 'invalid_argument' });
    await until('it is closed', () => socket.closeCode !== undefined);
    const anonymous = server.socket('/stream', {});
    await until('it is refused', () => anonymous.refusal !== undefined);
    expect(anonymous.refusal?.status).toBe(401);
    expect(JSON.parse(anonymous.refusal?.body ?? '')).toMatchObject({ code: 'unauthenticated' });
    const unknownPath = server.socket('/nowhere', await server.bearer());
    await until('it is refused', () => unknownPath.refusal !== undefined);
    expect(unknownPath.refusal?.status).toBe(404);
  });

  test('forwards task stats', async () => {
    const source = new FakeStream();
    cluster.first.streams = (request) => {
      expect(request).toMatchObject({ kind: 'stats', everyMs: 1000 });
      return source;
    };
    const socket = await openStream(['tasks']);
    socket.send({ t: 'sub', id: 7, topic: 'stats', scope: { all: true }, every: 1000 });
    const stats = {
      taskId: 't1',
      cpuPercent: 5,
      memoryBytes: 10,
      memoryLimitBytes: 0,
      rxBytes: 1,
      txBytes: 2,
      pids: 3,
    };
    source.emit({ type: 'stats', nodeId: 'n', stats: [stats] });
    expect(await socket.frame('stats')).toMatchObject({ id: 7, rows: [['t1', 5, 10, 1, 2]] });
    socket.send({ t: 'unsub', id: 7 });
    await until('it ends', () => source.isClosed);
  });
});

describe('logs', () => {
  test('merges the task logs of a service by timestamp and ends the stream', async () => {
    putTask('t1');
    putTask('t2', 'running', 2);
    cluster.commit((tx) => {
      tx.create('service', {
        id: 'svc',
        spec: {
          name: 'web',
          task: { container: { image: 'busybox:1' } },
          mode: { type: 'replicated', replicas: 2 },
        },
        specVersion: 1,
      });
    });
    const source = new FakeStream();
    cluster.first.streams = (request) => {
      expect(request).toMatchObject({ kind: 'logs', serviceId: 'svc', tail: 10, follow: true });
      return source;
    };
    const socket = await server.socket('/logs/stream', await server.bearer('viewer')).open();
    socket.send({ t: 'start', select: { services: ['web'] }, follow: true, tail: 10 });
    const lines = (taskId: string, ...times: number[]): void => {
      source.emit({
        type: 'lines',
        taskId,
        nodeId: cluster.first.nodeId,
        lines: times.map((time) => ({
          tsNs: String(time),
          stream: 'stdout',
          text: `${taskId}@${String(time)}`,
        })),
      });
    };
    lines('t1', 100, 300);
    lines('t2', 200, 400);
    source.emit({ type: 'notice', taskId: 't2', code: 'unavailable', message: 'node gone' });
    source.end();
    await socket.frame('end');
    const texts = socket.frames
      .filter(({ t }) => t === 'l')
      .flatMap((frame) => (frame['b'] as [string, number, number, null, string][]).map((line) => line[4]));
    expect(texts).toEqual(['t1@100', 't2@200', 't1@300', 't2@400']);
    expect(socket.frames.filter(({ t }) => t === 'tasks').map((frame) => frame['add'])).toEqual([
      [[0, 't1', 'web', 1, 'manager-1', 1]],
      [[1, 't2', 'web', 2, 'manager-1', 1]],
    ]);
    expect(await socket.frame('src')).toMatchObject({ taskIndex: 1, state: 'unreachable' });
  });

  test('without follow, keeps the order if a node responds slowly', async () => {
    putTask('t1');
    putTask('t2', 'running', 2);
    const sources = [new FakeStream(), new FakeStream()];
    const unopened = [...sources];
    cluster.first.streams = () => unopened.shift()!;
    const respond = (index: number, ...times: number[]): void => {
      const lines = times.map((time) => ({ tsNs: String(time), stream: 'stdout' as const, text: 'line' }));
      sources[index]!.emit({ type: 'lines', taskId: `t${index + 1}`, nodeId: cluster.first.nodeId, lines });
      sources[index]!.end();
    };
    const socket = await server.socket('/logs/stream', await server.bearer('viewer')).open();
    socket.send({ t: 'start', select: { tasks: ['t1', 't2'] }, follow: false });
    respond(0, 1, 3);
    await socket.frame('tasks');
    await delay(2 * REORDER_MS);
    respond(1, 2);
    await socket.frame('end');
    const lines = socket.frames.filter(({ t }) => t === 'l').flatMap((frame) => frame['b'] as string[][]);
    expect(lines.map(([tsNs]) => tsNs)).toEqual(['1', '2', '3']);
  });

  test('does not warn of a task of a node that has not started', async () => {
    putTask('t1');
    cluster.first.streams = () => {
      throw new SwarmError('failed_precondition', 'task t1 is preparing and has no logs yet');
    };
    const socket = await server.socket('/logs/stream', await server.bearer('viewer')).open();
    socket.send({ t: 'start', select: { nodes: ['manager-1'] }, follow: false });
    expect(await socket.frame('src')).toMatchObject({ state: 'ended' });
  });

  test('detects log levels, and a stack trace inherits the level of its error', async () => {
    putTask('t1');
    const source = new FakeStream();
    cluster.first.streams = () => source;
    const socket = await server.socket('/logs/stream', await server.bearer('viewer')).open();
    socket.send({ t: 'start', select: { tasks: ['t1'] }, follow: true });
    const texts = ['{"level":"warn","msg":"slow"}', 'ERROR: lost', '    at main (app.js:1)', 'ready'];
    source.emit({
      type: 'lines',
      taskId: 't1',
      nodeId: 'n',
      lines: texts.map((text, index) => ({ tsNs: String(index), stream: 'stdout', text })),
    });
    const lines = (await socket.frame('l'))['b'] as readonly (readonly unknown[])[];
    expect(lines.map((line) => line[3])).toEqual(['W', 'E', 'E', null]);
  });

  test('follows new tasks of a node from their first line, even after all earlier tasks ended', async () => {
    putTask('t1');
    const requests: unknown[] = [];
    const sources: FakeStream[] = [];
    cluster.first.streams = (request) => {
      const source = new FakeStream();
      requests.push(request);
      sources.push(source);
      return source;
    };
    const socket = await server.socket('/logs/stream', await server.bearer('viewer')).open();
    socket.send({ t: 'start', select: { nodes: ['manager-1'] }, follow: true, tail: 5, sinceMs: 7 });
    await until('the first is read', () => requests.length === 1);
    putTask('t1', 'failed');
    sources[0]?.end();
    expect(await socket.frame('src')).toMatchObject({ taskIndex: 0, state: 'ended' });
    putTask('t2', 'running', 2);
    await until('the second joins', () => requests.length === 2);
    expect(requests).toEqual([
      expect.objectContaining({ taskId: 't1', tail: 5, sinceMs: 7 }),
      expect.not.objectContaining({ sinceMs: 7 }),
    ]);
    expect(requests[1]).toMatchObject({ taskId: 't2', tail: -1 });
  });

  test('rejects a selector that matches nothing', async () => {
    const socket = await server.socket('/logs/stream', await server.bearer('viewer')).open();
    socket.send({ t: 'start', select: { services: ['nope'] }, follow: false });
    expect(await socket.frame('error')).toMatchObject({
      code: 'not_found',
      message: expect.stringContaining('service nope not found, and no node has its logs'),
    });
  });

  test('applies backpressure until the client acknowledges', async () => {
    putTask('t1');
    const source = new FakeStream();
    cluster.first.streams = () => source;
    const socket = await server.socket('/logs/stream', await server.bearer('viewer')).open();
    socket.send({ t: 'start', select: { tasks: ['t1'] }, follow: true });
    const text = 'x'.repeat(60_000);
    const emit = (time: number): void =>
      source.emit({
        type: 'lines',
        taskId: 't1',
        nodeId: 'n',
        lines: [{ tsNs: String(time), stream: 'stderr', text }],
      });
    emit(0);
    await socket.frame('l');
    socket.send({ t: 'ack', bytes: 1 });
    socket.send({ t: 'ack', bytes: 1 });
    for (let time = 1; time <= 30; time += 1) {
      emit(time);
    }
    await until('it is paused', () => source.isPaused);
    socket.send({ t: 'ack', bytes: 100_000_000 });
    await until('it goes on', () => !source.isPaused);
  });

  test('returns logs over HTTP', async () => {
    putTask('t1');
    cluster.first.streams = () => {
      const source = new FakeStream();
      source.emit({
        type: 'lines',
        taskId: 't1',
        nodeId: 'n',
        lines: [{ tsNs: '7', stream: 'stdout', text: 'hi' }],
      });
      source.end();
      return source;
    };
    const response = await server.request('GET', '/api/v1/logs?task=t1&tail=5', {
      headers: await server.bearer('viewer'),
    });
    expect(response.json).toMatchObject({
      lines: [{ taskId: 't1', text: 'hi', tsNs: '7', stream: 'stdout' }],
      tasks: [{ id: 't1', service: 'web', node: 'manager-1' }],
    });
  });

  test('reports an unreachable agent per task without failing the request', async () => {
    putTask('t1');
    const response = await server.request('GET', '/api/v1/logs?task=t1', {
      headers: await server.bearer('viewer'),
    });
    expect(response.json).toMatchObject({ lines: [], tasks: [{ id: 't1', problem: 'no agent answers' }] });
  });
});

describe('exec', () => {
  test('relays input, output, resizes and the exit code, and is audited', async () => {
    putTask('t1');
    const source = new FakeStream();
    cluster.first.streams = (request) => {
      expect(request).toEqual({
        kind: 'exec',
        taskId: 't1',
        command: ['cat'],
        tty: true,
        cols: 80,
        rows: 24,
      });
      return source;
    };
    const socket = await server.socket('/tasks/t1/exec', await server.bearer('deployer')).open();
    socket.send({ t: 'start', cmd: ['cat'], tty: true, cols: 80, rows: 24 });
    socket.send(Buffer.from('typed early'));
    await socket.frame('started');
    socket.send({ t: 'resize', cols: 100, rows: 30 });
    socket.send({ t: 'eof' });
    await until('input arrives', () => source.sent.length === 3);
    expect(
      source.sent.map((input) => (input.type === 'stdin' ? Buffer.from(input.data).toString() : input)),
    ).toEqual(['typed early', { type: 'resize', cols: 100, rows: 30 }, { type: 'stdinEnd' }]);
    source.emit({ type: 'output', channel: 'stdout', data: Buffer.from('out') });
    source.emit({ type: 'exit', exitCode: 3 });
    source.end();
    expect(await socket.frame('exit')).toMatchObject({ code: 3 });
    expect(Buffer.concat(socket.binary).toString()).toBe('out');
    const audit = cluster.first.historyAfter(0).map(({ record }) => record);
    expect(audit).toContainEqual(expect.objectContaining({ action: 'task.exec', detail: 'command cat' }));
  });

  test('buffers all input sent before the command starts', async () => {
    putTask('t1');
    const source = new FakeStream();
    cluster.first.streams = () => source;
    const socket = await server.socket('/tasks/t1/exec', await server.bearer('deployer')).open();
    socket.send({ t: 'start', cmd: ['cat'], tty: false });
    for (let at = 0; at < 1000; at += 1) {
      socket.send(Buffer.from(`${String(at)}\n`));
    }
    await until('all has arrived', () => source.sent.length === 1000);
    expect(source.sent.at(-1)).toMatchObject({ type: 'stdin', data: Buffer.from('999\n') });
  });

  test('prefixes each frame with its stream when there is no TTY', async () => {
    putTask('t1');
    const source = new FakeStream();
    cluster.first.streams = () => source;
    const socket = await server.socket('/tasks/t1/exec', await server.bearer('deployer')).open();
    socket.send({ t: 'start', cmd: ['x'], tty: false });
    await socket.frame('started');
    source.emit({ type: 'output', channel: 'stderr', data: Buffer.from('bad') });
    await until('output', () => socket.binary.length === 1);
    expect([socket.binary[0]![0], socket.binary[0]!.subarray(1).toString()]).toEqual([2, 'bad']);
    source.end(new SwarmError('unavailable', 'the node went away'));
    expect(await socket.frame('err')).toMatchObject({ code: 'unavailable', message: 'the node went away' });
  });

  test('requires the permission and a running task', async () => {
    putTask('t1', 'failed');
    const denied = server.socket('/tasks/t1/exec', await server.bearer('operator'));
    await until('it is refused', () => denied.refusal !== undefined);
    expect(denied.refusal?.status).toBe(403);
    const socket = await server.socket('/tasks/t1/exec', await server.bearer('deployer')).open();
    socket.send({ t: 'start' });
    expect(await socket.frame('err')).toMatchObject({ code: 'failed_precondition' });
  });

  test('ends the command when the client disconnects', async () => {
    putTask('t1');
    const source = new FakeStream();
    cluster.first.streams = () => source;
    const socket = await server.socket('/tasks/t1/exec', await server.bearer('deployer')).open();
    socket.send({ t: 'start' });
    await socket.frame('started');
    socket.ws.terminate();
    await until('the command ends', () => source.isClosed);
  });
});
