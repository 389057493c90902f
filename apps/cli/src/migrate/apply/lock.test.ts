import { SwarmError } from '@skep/kernel';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import type { Connection } from '../../connection/connection.ts';
import { isAlive } from '../../machine/store.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import { withLocks, type RenewLocks } from './lock.ts';

vi.mock('../../terminal/output.ts');
vi.mock('../../machine/store.ts');

interface Request {
  readonly params?: { readonly config: string };
  readonly query?: { readonly version: number };
  readonly body?: { readonly name?: string; readonly labels: object };
}

const configs = new Map<string, { id: string; version: number; spec: object }>();
let version = 0;

function handle(operation: string, { params, query, body }: Request): unknown {
  const id = params?.config ?? body?.name ?? '';
  const config = configs.get(id);
  if ((config === undefined) !== (operation === 'createConfig')) {
    throw new SwarmError(config === undefined ? 'not_found' : 'name_conflict', id);
  }
  if (query !== undefined && query.version !== config?.version) {
    throw new SwarmError('version_conflict', id);
  }
  if (operation === 'removeConfig') {
    configs.delete(id);
  } else if (body !== undefined) {
    configs.set(id, { id, version: (version += 1), spec: body });
  }
  return config;
}

/** Starts a command that holds its locks until `finish`. */
function start(...names: string[]) {
  const finished = Promise.withResolvers<undefined>();
  const run = {
    state: 'waiting',
    isConnected: true,
    finish: () => finished.resolve(undefined),
    renew: undefined as RenewLocks | undefined,
  };
  const call = async (operation: string, request: Request): Promise<unknown> => {
    await (run.isConnected ? Promise.resolve() : Promise.reject(new SwarmError('unavailable', 'no route')));
    return handle(operation, request);
  };
  const context = {
    connection: { client: { call } } as unknown as Connection,
    line: new ProgressLine(false),
  };
  withLocks(context, names, (renew) => {
    Object.assign(run, { state: 'running', renew });
    return finished.promise;
  }).then(
    () => (run.state = 'done'),
    (error: unknown) => (run.state = String(error)),
  );
  return run;
}

const seconds = (count: number): Promise<unknown> => vi.advanceTimersByTimeAsync(count * 1000);

beforeEach(() => {
  vi.useFakeTimers();
  configs.clear();
  vi.mocked(isAlive).mockReturnValue(true);
});

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

test('a second command for the same stack fails, and keeps no lock', async () => {
  const first = start('shop');
  await seconds(3600);
  const [second, other] = [start('blog', 'shop'), start('wiki')];
  await seconds(11);
  expect(second.state).toContain(
    `shop is locked by another "swarm migrate" command (process ${process.pid} on`,
  );
  expect([first.state, other.state, configs.size]).toEqual(['running', 'running', 2]);
  first.finish();
  other.finish();
  await seconds(0);
  expect([first.state, configs.size, vi.getTimerCount()]).toEqual(['done', 0, 0]);
});

test('one waiting command takes over an expired lock, and the old holder exits', async () => {
  const exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  const old = start('shop');
  await seconds(1);
  old.isConnected = false;
  await expect(old.renew?.()).rejects.toThrow('no route');
  const [second, third] = [start('shop'), start('shop')];
  await seconds(29);
  expect(second.state).toBe('waiting');
  await seconds(15);
  expect([second.state, third.state]).toEqual(['running', expect.stringContaining('is locked')]);
  expect(exit).not.toHaveBeenCalled();
  old.isConnected = true;
  await old.renew?.();
  expect(exit).toHaveBeenCalledWith(1);
});

test('the lock of a process that has ended on this machine is taken over at once', async () => {
  start('shop');
  await seconds(1);
  vi.mocked(isAlive).mockReturnValue(false);
  const resumed = start('shop');
  await seconds(0);
  expect(resumed.state).toBe('running');
});
