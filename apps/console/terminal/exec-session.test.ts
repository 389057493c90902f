import { describe, expect, test } from 'vitest';

import { ExecSession, retryDelayMs, type ExecSocketHandlers, type ShellState } from './exec-session.ts';

function open(command: readonly string[] = [], resume?: string) {
  const sent: (string | Uint8Array)[] = [];
  const states: ShellState[] = [];
  const pending: (() => void)[] = [];
  const retries: (() => void)[] = [];
  let handlers: ExecSocketHandlers | undefined;
  const session = new ExecSession({
    connect: (socketHandlers) => {
      handlers = socketHandlers;
      return { send: (data) => sent.push(data), close: () => socketHandlers.onClose() };
    },
    command,
    size: { cols: 80, rows: 24 },
    render: (_bytes, done) => pending.push(done),
    onState: (state) => states.push(state),
    resume,
    setTimer: (_delayMs, run) => {
      retries.push(run);
      return () => undefined;
    },
  });
  if (handlers === undefined) {
    throw new Error('it did not connect');
  }
  /** Fires the retry timer and returns the server side of the new connection. */
  const retry = () => {
    retries.shift()?.();
    return handlers as ExecSocketHandlers;
  };
  return { session, sent, states, pending, server: handlers, retry };
}

const started = (position: { from: number; to: number; typed: number }) =>
  JSON.stringify({ t: 'started', taskId: 't1', node: 'worker-1', session: { id: 's1', ...position } });

const text = (sent: readonly (string | Uint8Array)[]) =>
  sent.filter((each) => typeof each === 'string').map((each) => JSON.parse(each) as Record<string, unknown>);

describe('ExecSession', () => {
  test("starts the container's default shell unless a command is given", () => {
    const shell = open();
    shell.server.onOpen();
    expect(text(shell.sent)).toEqual([
      { t: 'start', tty: true, keep: true, cols: 80, rows: 24, env: ['TERM=xterm-256color'] },
    ]);
    const named = open(['top', '-b']);
    named.server.onOpen();
    expect(text(named.sent)[0]).toMatchObject({ t: 'start', cmd: ['top', '-b'] });
  });

  test('sends input as bytes, and sends early input once after the start frame', () => {
    const { session, sent, server } = open();
    session.type('ear');
    session.type('ly');
    expect(sent).toEqual([]);
    server.onOpen();
    session.type('ls é\r');
    const typed = ['ear', 'ly', 'ls é\r'].map((each) => new TextEncoder().encode(each));
    expect(sent.slice(1)).toEqual(typed);
    server.onText(started({ from: 0, to: 0, typed: 0 }));
    expect(sent.filter((each) => typeof each !== 'string')).toEqual(typed);
  });

  test('distinguishes an error before the start from an error afterwards', () => {
    const errorFrame = '{"t":"err","code":"unauthenticated","message":"the session has ended"}';
    const refused = open();
    refused.server.onOpen();
    refused.server.onText(errorFrame);
    expect(refused.states.at(-1)).toMatchObject({ phase: 'refused' });
    const stopped = open();
    stopped.server.onOpen();
    stopped.server.onText('{"t":"started","taskId":"t1","node":"worker-1"}');
    stopped.server.onText(errorFrame);
    stopped.server.onClose();
    expect(stopped.states.at(-1)).toMatchObject({ phase: 'stopped', code: 'unauthenticated' });
  });

  test('sends a resize that happened during the start', () => {
    const { session, sent, states, server } = open();
    server.onOpen();
    session.resize(120, 40);
    server.onText('{"t":"started","taskId":"t1","node":"worker-1"}');
    session.resize(120, 40);
    session.resize(100, 30);
    expect(text(sent).slice(1)).toEqual([
      { t: 'resize', cols: 120, rows: 40 },
      { t: 'resize', cols: 100, rows: 30 },
    ]);
    expect(states).toEqual([{ phase: 'open', node: 'worker-1', isBack: false }]);
  });

  test('acknowledges output after it is rendered, not on arrival', () => {
    const { sent, pending, server } = open();
    server.onOpen();
    server.onBytes(new Uint8Array(40_000));
    server.onBytes(new Uint8Array(40_000));
    expect(text(sent)).toHaveLength(1);
    pending.forEach((done) => {
      done();
    });
    expect(text(sent).slice(1)).toEqual([{ t: 'ack', bytes: 80_000 }]);
  });

  test('keeps the first final state when the socket closes afterwards', () => {
    const ended = open();
    ended.server.onOpen();
    ended.server.onText('{"t":"started","taskId":"t1","node":"worker-1"}');
    ended.server.onText('{"t":"exit","code":3}');
    ended.server.onClose();
    expect(ended.states.at(-1)).toEqual({ phase: 'ended', code: 3 });
    const refused = open();
    refused.server.onOpen();
    refused.server.onText('{"t":"err","code":"failed_precondition","message":"no shell in this image"}');
    refused.server.onClose();
    expect(refused.states).toEqual([
      { phase: 'refused', code: 'failed_precondition', message: 'no shell in this image' },
    ]);
    const lost = open();
    lost.server.onClose();
    expect(lost.states).toEqual([{ phase: 'lost' }]);
  });

  test('resumes after a lost connection without losing output or duplicating input', () => {
    const { session, sent, states, server, retry } = open();
    server.onOpen();
    server.onText(started({ from: 0, to: 0, typed: 0 }));
    server.onBytes(new Uint8Array(10));
    session.type('abc');
    server.onClose();
    session.type('de');
    expect(states.at(-1)).toEqual({ phase: 'waiting' });
    const again = retry();
    again.onOpen();
    expect(text(sent).at(-1)).toEqual({
      t: 'start',
      tty: true,
      keep: true,
      cols: 80,
      rows: 24,
      resume: { session: 's1', seen: 10 },
    });
    again.onText(started({ from: 10, to: 15, typed: 2 }));
    const typed = sent
      .filter((each) => typeof each !== 'string')
      .map((each) => new TextDecoder().decode(each));
    expect(typed.join('')).toBe('abccde');
    expect(states.at(-1)).toEqual({ phase: 'open', node: 'worker-1', isBack: true });
  });

  test('retries while the manager is unavailable, but not after the shell has ended', () => {
    const { states, server, retry } = open();
    server.onOpen();
    server.onText(started({ from: 0, to: 0, typed: 0 }));
    server.onText('{"t":"err","code":"unavailable","message":"the leader went away"}');
    server.onClose();
    expect(states.at(-1)).toEqual({ phase: 'waiting' });
    const again = retry();
    again.onOpen();
    again.onText('{"t":"err","code":"not_found","message":"this shell has ended"}');
    again.onClose();
    expect(states.at(-1)).toMatchObject({ phase: 'stopped', code: 'not_found' });
  });

  test('gives up after two minutes of retries', () => {
    let passedMs = 0;
    let tries = 0;
    for (let next = retryDelayMs(0); next !== undefined; next = retryDelayMs(tries)) {
      passedMs += next;
      tries += 1;
    }
    expect(passedMs).toBeGreaterThan(115_000);
    expect(passedMs).toBeLessThan(125_000);
  });

  test('replays output in a new window without responding to old terminal queries', () => {
    const { session, sent, pending, server } = open([], 's1');
    server.onOpen();
    expect(text(sent)[0]).toMatchObject({ resume: { session: 's1', seen: 0 } });
    server.onText(started({ from: 0, to: 20, typed: 7 }));
    server.onBytes(new Uint8Array(20));
    session.type('\u001b[1;1R');
    expect(sent.some((each) => typeof each !== 'string')).toBe(false);
    pending.forEach((done) => {
      done();
    });
    session.type('\u001b[A');
    expect(sent.some((each) => typeof each !== 'string')).toBe(true);
  });

  test('requests the end of a resumable session and waits for the exit code', () => {
    const { session, sent, states, server } = open();
    server.onOpen();
    server.onText(started({ from: 0, to: 0, typed: 0 }));
    session.end();
    expect(text(sent).at(-1)).toEqual({ t: 'close' });
    server.onText('{"t":"exit","code":129}');
    server.onClose();
    expect(states.at(-1)).toEqual({ phase: 'ended', code: 129 });
  });
});
