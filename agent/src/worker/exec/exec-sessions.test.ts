import { PassThrough } from 'node:stream';

import { pino } from 'pino';
import { expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';
import type { AgentMessage, ExecEnded, ResumableExecOptions } from '@skep/wire';

import type { ExecApi } from '../../engine/api/exec-api.ts';
import { OpenStream } from '../stream/open-stream.ts';
import { ExecSessions } from './exec-sessions.ts';
import { EXEC_SESSIONS_PER_USER_MAX, type ExecTarget } from './session-policy.ts';

const ADA = { owner: 'u1', ownerName: 'user:ada' };

/** A fake node with one terminal, whose output and timers the test controls. */
function aNode(disk: { ends: readonly ExecEnded[] } = { ends: [] }) {
  const stdout = new PassThrough();
  const stdin = new PassThrough();
  const reports: ExecEnded[] = [];
  const timers = new Map<() => void, number>();
  const state = { isConnected: true, hasContainer: true, started: 0 };
  let exit: (code: number) => void = () => undefined;
  const exitCode = new Promise<number>((resolve) => {
    exit = resolve;
  });
  const end = (code: number) => {
    stdout.end();
    exit(code);
  };
  const execs = {
    create: () => Promise.resolve('e1'),
    start: () => {
      state.started += 1;
      return Promise.resolve({ stdout, stdin, stderr: undefined, exitCode, detach: () => undefined });
    },
    resize: () => Promise.resolve(),
    hangUp: () => {
      end(129);
      return Promise.resolve();
    },
  };
  const shells = new ExecSessions({
    execs: execs as unknown as ExecApi,
    log: pino({ level: 'silent' }),
    timers: {
      after: (delayMs, run) => {
        timers.set(run, delayMs);
        return () => timers.delete(run);
      },
    },
    store: {
      loadShellEnds: () => [...disk.ends],
      saveShellEnds: (ends) => {
        disk.ends = ends;
      },
    },
    report: (ended) => {
      if (state.isConnected) {
        reports.push(ended);
      }
      return state.isConnected;
    },
  });
  let nextId = 1;
  const open = (request: ResumableExecOptions, target: ExecTarget = { taskId: 't1' }) => {
    const sent: AgentMessage[] = [];
    const stream = new OpenStream(nextId, (message) => sent.push(message));
    nextId += 1;
    const parts = () => sent.flatMap((message) => (message.t === 'stream' ? [message] : []));
    const program = { command: ['sh'], tty: true };
    const over = shells.serve(stream, {
      containerId: () => {
        if (!state.hasContainer) {
          throw new SwarmError('not_found', 'the task has no container any more');
        }
        return 'c1';
      },
      open:
        target.taskId === undefined
          ? { kind: 'containerExec', container: target.container, ...program }
          : { kind: 'exec', taskId: target.taskId, ...program },
      options: request,
    });
    return {
      over,
      position: () => parts().find(({ shell }) => shell !== undefined)?.shell,
      text: () => Buffer.concat(parts().flatMap(({ data }) => data ?? [])).toString(),
      exitCode: () => parts().find((part) => part.exitCode !== undefined)?.exitCode,
      type: (text: string) =>
        stream.onInput?.({ t: 'stream', streamId: stream.id, channel: 'stdin', data: Buffer.from(text) }),
      hangUp: () => stream.onInput?.({ t: 'stream', streamId: stream.id, hangUp: true }),
      lose: () => {
        stream.abort.abort();
      },
    };
  };
  const expireGracePeriod = () => {
    for (const [run] of [...timers].filter(([, delayMs]) => delayMs === 120_000)) {
      timers.delete(run);
      run();
    }
  };
  return { stdout, stdin, reports, state, shells, open, end, passWait: expireGracePeriod, timers };
}

test("resumes at the client's offset, including output from while it was detached", async () => {
  const node = aNode();
  const first = node.open(ADA);
  node.stdout.write('one ');
  await expect.poll(first.text).toBe('one ');
  first.type('ls');
  first.lose();
  await first.over;
  node.stdout.write('two');
  const second = node.open({ ...ADA, resume: { id: 'e1', seen: 4 } });
  await expect.poll(second.text).toBe('two');
  expect(second.position()).toMatchObject({ id: 'e1', from: 4, typed: 2 });
  expect(node.timers.size).toBe(0);
  const reloaded = node.open({ ...ADA, resume: { id: 'e1', seen: 0 } });
  await expect.poll(reloaded.text).toBe('one two');
  expect(node.state.started).toBe(1);
  expect(node.reports).toEqual([]);
});

test('detaches the previous stream without an exit code when another one attaches', async () => {
  const node = aNode();
  const first = node.open(ADA);
  await expect.poll(first.position).toBeDefined();
  const second = node.open({ ...ADA, resume: { id: 'e1', seen: 0 } });
  await first.over;
  expect(first.exitCode()).toBeUndefined();
  first.type('lost');
  second.type('kept');
  expect((node.stdin.read() as Buffer | null)?.toString()).toBe('kept');
});

test('rejects a resume by another user or through another task', async () => {
  const node = aNode();
  const first = node.open(ADA);
  await expect.poll(first.position).toBeDefined();
  const resume = { id: 'e1', seen: 0 };
  await expect(node.open({ owner: 'u2', ownerName: 'user:bob', resume }).over).rejects.toMatchObject({
    code: 'not_found',
  });
  await expect(node.open({ ...ADA, resume }, { taskId: 't2' }).over).rejects.toMatchObject({
    code: 'not_found',
  });
});

test('terminates an abandoned session, and reports that once a manager is connected', async () => {
  const node = aNode();
  const first = node.open(ADA);
  await expect.poll(first.position).toBeDefined();
  first.lose();
  await first.over;
  node.state.isConnected = false;
  node.passWait();
  await expect(node.open({ ...ADA, resume: { id: 'e1', seen: 0 } }).over).rejects.toMatchObject({
    code: 'not_found',
  });
  expect(node.reports).toEqual([]);
  node.state.isConnected = true;
  await expect
    .poll(() => {
      node.shells.connected();
      return node.reports;
    })
    .toEqual([{ t: 'shellEnded', taskId: 't1', ownerName: 'user:ada', why: 'left', exitCode: 129 }]);
});

test('delivers the final output and exit code of a process that exited while detached', async () => {
  const node = aNode();
  const first = node.open(ADA);
  await expect.poll(first.position).toBeDefined();
  first.lose();
  await first.over;
  node.stdout.write('bye');
  node.end(3);
  node.state.hasContainer = false;
  const second = node.open({ ...ADA, resume: { id: 'e1', seen: 0 } });
  await second.over;
  expect([second.text(), second.exitCode()]).toEqual(['bye', 3]);
  expect(node.reports).toMatchObject([{ why: 'exit', exitCode: 3 }]);
});

test('terminates the process when the client closes the session', async () => {
  const node = aNode();
  const first = node.open(ADA);
  await expect.poll(first.position).toBeDefined();
  first.hangUp();
  await first.over;
  expect(first.exitCode()).toBe(129);
  expect(node.reports).toMatchObject([{ why: 'closed' }]);
  await expect(node.open({ ...ADA, resume: { id: 'e1', seen: 0 } }).over).rejects.toMatchObject({
    code: 'not_found',
  });
});

test('resumes a session in a standalone container, and names the container in the report', async () => {
  const node = aNode();
  const first = node.open(ADA, { container: 'db' });
  await expect.poll(first.position).toBeDefined();
  first.lose();
  await first.over;
  const resume = { id: 'e1', seen: 0 };
  await expect(node.open({ ...ADA, resume }).over).rejects.toMatchObject({ code: 'not_found' });
  const second = node.open({ ...ADA, resume }, { container: 'db' });
  node.end(0);
  await second.over;
  expect(second.exitCode()).toBe(0);
  expect(node.reports).toEqual([
    { t: 'shellEnded', container: 'db', ownerName: 'user:ada', why: 'exit', exitCode: 0 },
  ]);
});

test('counts starting sessions toward the limit', async () => {
  const node = aNode();
  const clients = Array.from({ length: EXEC_SESSIONS_PER_USER_MAX + 1 }, () => node.open(ADA));
  await expect(clients.at(-1)?.over).rejects.toMatchObject({ code: 'resource_exhausted' });
  expect(node.state.started).toBeLessThanOrEqual(EXEC_SESSIONS_PER_USER_MAX);
});

test('reports sessions once on shutdown, while still connected', async () => {
  const node = aNode();
  const first = node.open(ADA);
  await expect.poll(first.position).toBeDefined();
  node.shells.stop();
  const expected = [{ t: 'shellEnded', taskId: 't1', ownerName: 'user:ada', why: 'stopped' }];
  expect(node.reports).toEqual(expected);
  await first.over;
  expect(node.reports).toEqual(expected);
});

test('reports the sessions of a killed swarmd once after the restart', async () => {
  const disk: { ends: readonly ExecEnded[] } = { ends: [] };
  const killed = aNode(disk);
  const first = killed.open(ADA);
  await expect.poll(first.position).toBeDefined();
  const next = aNode({ ...disk });
  next.state.isConnected = false;
  next.shells.connected();
  expect(next.reports).toEqual([]);
  next.state.isConnected = true;
  next.shells.connected();
  next.shells.connected();
  expect(next.reports).toEqual([{ t: 'shellEnded', taskId: 't1', ownerName: 'user:ada', why: 'stopped' }]);
  // Reported ends are removed from the store.
  killed.end(0);
  await first.over;
  await expect.poll(() => disk.ends).toEqual([]);
});

test('persists unsent reports for the next swarmd', async () => {
  const disk: { ends: readonly ExecEnded[] } = { ends: [] };
  const node = aNode(disk);
  const first = node.open(ADA);
  await expect.poll(first.position).toBeDefined();
  node.state.isConnected = false;
  node.shells.stop();
  await first.over;
  expect(disk.ends).toMatchObject([{ taskId: 't1', why: 'stopped' }]);
});
