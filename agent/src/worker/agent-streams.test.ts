import { PassThrough, Readable } from 'node:stream';

import { processTimers } from '@skep/io/timers';
import { pino } from 'pino';
import { expect, test } from 'vitest';

import { type AgentMessage } from '@skep/wire';

import type { LogRecord } from '../engine/api/container-api.ts';
import type { EngineApi } from '../engine/api/engine-api.ts';
import { AgentStreams } from './agent-streams.ts';

const NO_STORE = { loadShellEnds: () => [], saveShellEnds: () => undefined };

const LOGS = { kind: 'logs', taskId: 't1', follow: true, tail: -1, stdout: true, stderr: true } as const;

/** A fake host with one container. As in the real engine, only a running container can be followed. */
function aHost(status: 'created' | 'running') {
  const state = { status };
  const sent: AgentMessage[] = [];
  const containers = {
    inspect: () => Promise.resolve({ state: { status: state.status } }),
    async *logs(): AsyncGenerator<LogRecord> {
      await Promise.resolve();
      if (state.status === 'running') {
        const timestamp = '2026-01-01T00:00:00.000000001Z';
        yield { stream: 'stdout', timestamp, timeMs: Date.parse(timestamp), data: Buffer.from('hello\n') };
      }
    },
  };
  const streams = new AgentStreams({
    engine: { containers } as unknown as EngineApi,
    log: pino({ level: 'silent' }),
    containerOf: () => 'c1',
    send: (message) => sent.push(message),
    isConnected: () => true,
    timers: processTimers,
    store: NO_STORE,
  });
  const hasEnded = () => sent.some((message) => message.t === 'stream' && message.end === true);
  const lines = () => sent.flatMap((message) => (message.t === 'stream' ? (message.lines ?? []) : []));
  return { state, streams, hasEnded, lines };
}

test('waits for a created container to start when following its logs', async () => {
  const { state, streams, hasEnded, lines } = aHost('created');
  streams.open(1, LOGS);
  await new Promise((resolve) => setTimeout(resolve, 120));
  expect(hasEnded()).toBe(false);
  state.status = 'running';
  await expect.poll(hasEnded).toBe(true);
  expect(lines()).toMatchObject([{ text: 'hello' }]);
});

test('returns the existing logs immediately when not following', async () => {
  const { streams, hasEnded, lines } = aHost('created');
  streams.open(1, { ...LOGS, follow: false });
  await expect.poll(hasEnded).toBe(true);
  expect(lines()).toEqual([]);
});

test('stops reading a volume if the stream was closed before it opened', async () => {
  let read = 0;
  const source = Readable.from(
    (function* chunks() {
      for (; read < 1000; read += 1) {
        yield Buffer.alloc(1024);
      }
    })(),
  );
  const streams = new AgentStreams({
    engine: { volumes: { readFile: () => Promise.resolve(source) } } as unknown as EngineApi,
    log: pino({ level: 'silent' }),
    containerOf: () => undefined,
    send: () => undefined,
    isConnected: () => true,
    timers: processTimers,
    store: NO_STORE,
  });
  streams.open(1, { kind: 'readFile', asTar: false, path: '/f', volume: 'data' });
  streams.close(1);
  await expect.poll(() => source.destroyed).toBe(true);
  expect(read).toBeLessThan(1000);
});

/** A fake host that stores volumes as buffers. */
function aHostWithVolumes(volumes: Map<string, Buffer>) {
  const sent: AgentMessage[] = [];
  const problems: string[] = [];
  const api = {
    readFile: (name: string) => Promise.resolve(Readable.from([volumes.get(name)])),
    writeFile: async (name: string, _path: string, tar: Readable) => {
      const chunks: Buffer[] = [];
      try {
        for await (const chunk of tar) {
          chunks.push(chunk as Buffer);
        }
      } catch (error) {
        problems.push((error as Error).message);
        throw error;
      }
      volumes.set(name, Buffer.concat(chunks));
    },
  };
  const streams = new AgentStreams({
    engine: { volumes: api } as unknown as EngineApi,
    log: pino({ level: 'silent' }),
    containerOf: () => undefined,
    send: (message) => sent.push(message),
    isConnected: () => true,
    timers: processTimers,
    store: NO_STORE,
  });
  const parts = () => sent.flatMap((message) => (message.t === 'stream' ? [message] : []));
  const received = () => Buffer.concat(parts().flatMap(({ data }) => data ?? []));
  return { streams, parts, received, problems };
}

test('reads and writes the file of a volume', async () => {
  const volumes = new Map([['data', Buffer.from('a tar')]]);
  const saving = aHostWithVolumes(volumes);
  saving.streams.open(1, { kind: 'readFile', asTar: false, path: '/f', volume: 'data' });
  await expect.poll(() => saving.parts().at(-1)?.end).toBe(true);
  expect(saving.received().toString()).toBe('a tar');
  const loading = aHostWithVolumes(volumes);
  loading.streams.open(1, { kind: 'writeFile', path: '/f', volume: 'again' });
  loading.streams.receive({ t: 'stream', streamId: 1, channel: 'stdin', data: Buffer.from('b') });
  loading.streams.receive({ t: 'stream', streamId: 1, end: true });
  await expect.poll(() => loading.parts().at(-1)?.end).toBe(true);
  expect(volumes.get('again')?.toString()).toBe('b');
});

test('does not store a partial file after a lost session', async () => {
  const volumes = new Map<string, Buffer>();
  const { streams, problems } = aHostWithVolumes(volumes);
  streams.open(1, { kind: 'writeFile', path: '/f', volume: 'half' });
  streams.receive({ t: 'stream', streamId: 1, channel: 'stdin', data: Buffer.from('b') });
  streams.closeAll();
  await expect.poll(() => problems).toEqual(['the manager closed the stream']);
  expect(volumes.size).toBe(0);
});

const EXEC = { kind: 'exec', taskId: 't1', command: ['sh'], tty: true } as const;

/** A fake host with one exec process, which starts when the test calls `begin`. */
function aHostWithAProgram() {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const state = { typed: '', hungUp: 0, isConnected: true };
  const sent: AgentMessage[] = [];
  stdin.on('data', (data: Buffer) => {
    state.typed += data.toString();
  });
  let begin: () => void = () => undefined;
  const started = new Promise<void>((resolve) => {
    begin = resolve;
  });
  let exit: (code: number) => void = () => undefined;
  const exitCode = new Promise<number>((resolve) => {
    exit = resolve;
  });
  const execs = {
    create: () => started.then(() => 'e1'),
    start: () =>
      Promise.resolve({
        stdin,
        stdout,
        stderr: undefined,
        exitCode,
        detach: () => stdout.end(),
      }),
    hangUp: () => {
      state.hungUp += 1;
      stdout.end();
      exit(129);
      return Promise.resolve();
    },
  };
  const streams = new AgentStreams({
    engine: { execs } as unknown as EngineApi,
    log: pino({ level: 'silent' }),
    containerOf: () => 'c1',
    send: (message) => sent.push(message),
    isConnected: () => state.isConnected,
    timers: processTimers,
    store: NO_STORE,
  });
  const type = (text: string): void => {
    streams.receive({ t: 'stream', streamId: 1, channel: 'stdin', data: Buffer.from(text) });
  };
  const reports = () => sent.filter(({ t }) => t === 'shellEnded');
  return { streams, state, type, begin, reports };
}

test('buffers input that arrives while a command is starting', async () => {
  const { streams, state, type, begin } = aHostWithAProgram();
  streams.open(1, { ...EXEC, command: [...EXEC.command] });
  type('one ');
  streams.receive({ t: 'stream', streamId: 1, credit: 5 });
  begin();
  await expect.poll(() => state.typed).toBe('one ');
  type('two');
  await expect.poll(() => state.typed).toBe('one two');
});

test('hangs up a terminal when its client disconnects, also during startup', async () => {
  const late = aHostWithAProgram();
  late.streams.open(1, { ...EXEC, command: [...EXEC.command] });
  late.streams.close(1);
  late.begin();
  await expect.poll(() => late.state.hungUp).toBe(1);
  const plain = aHostWithAProgram();
  plain.streams.open(1, { ...EXEC, command: [...EXEC.command] });
  plain.begin();
  plain.type('on');
  await expect.poll(() => plain.state.typed).toBe('on');
  plain.streams.closeAll();
  await expect.poll(() => plain.state.hungUp).toBe(1);
});

test('defers the end of an exec session until the node has a session', async () => {
  const { streams, state, begin, reports } = aHostWithAProgram();
  state.isConnected = false;
  const shell = { owner: 'u1', ownerName: 'user:ada' };
  streams.open(1, { ...EXEC, command: [...EXEC.command], shell });
  begin();
  streams.receive({ t: 'stream', streamId: 1, hangUp: true });
  await expect.poll(() => state.hungUp).toBe(1);
  await new Promise(setImmediate);
  expect(reports()).toEqual([]);
  state.isConnected = true;
  await expect
    .poll(() => {
      streams.connected();
      return reports();
    })
    .toMatchObject([{ taskId: 't1', why: 'closed' }]);
});
