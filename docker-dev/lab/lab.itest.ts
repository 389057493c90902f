import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';

import { must, run } from './command.ts';
import { Lab } from './lab.ts';
import { LAB_NAME, hostPaths, labPaths } from './paths.ts';
import { isAlive, recordProcess, waitUntil, type ProcessRecord } from './processes.ts';

const MAIN = join(import.meta.dirname, 'main.ts');
/** A lab that runs throughout. Its name starts with that of the interrupted lab. */
const NEIGHBOUR = `${LAB_NAME}-other`;
/** Without this variable, a lab does not rely on the test runner for its removal. */
const { SKEP_TEST_LOGS: _logs, ...env } = process.env;
const WAIT = { timeoutMs: 60_000 };

const cli = (name: string, ...args: string[]): string[] => [process.execPath, MAIN, '--name', name, ...args];

/** Whether h1 of the neighbour accepts a connection from the client on each of the manager and API ports. */
function reachablePorts(): Promise<boolean[]> {
  const lab = Lab.open(NEIGHBOUR);
  const connect = ['timeout', '3', 'bash', '-c', ': </dev/tcp/$0/$1', lab.host('h1').paths.address];
  return Promise.all(
    ['2377', '8377'].map(async (port) => (await run(lab.client([...connect, port]))).exitCode === 0),
  );
}

beforeAll(() => must(cli(NEIGHBOUR, 'up', '--hosts=1'), { env }));
afterAll(() => must(cli(NEIGHBOUR, 'down')));

describe('partition', () => {
  afterEach(() => must(cli(NEIGHBOUR, 'heal')));

  test.each([
    ['h1 registry,client', [false, false]],
    ['--control-only client h1,registry', [false, true]],
    ['h1 registry', [true, true]],
  ])('%s', async (args, expected) => {
    await must(cli(NEIGHBOUR, 'partition', ...args.split(' ')));
    expect(await reachablePorts()).toEqual(expected);
  });

  test('rejects overlapping groups', async () => {
    const { stderr } = await run(cli(NEIGHBOUR, 'partition', 'h1', 'client,h1'));
    expect(stderr).toContain('h1 is in both groups');
  });
});

describe('only the interrupted lab is removed', () => {
  const paths = labPaths(LAB_NAME);
  const h1 = hostPaths(paths, 1);
  afterEach(() => run(cli(LAB_NAME, 'down')));

  const start = ([program = '', ...args]: readonly string[]): ChildProcess =>
    spawn(program, args, { env, detached: true, stdio: ['pipe', 'ignore', 'inherit', 'ipc'] });

  async function expectRemovalAfter(interrupt: () => unknown): Promise<void> {
    const pids = (await must(['ip', 'netns', 'pids', h1.netns])).match(/\d+/g) ?? [];
    const processes: ProcessRecord[] = pids.map(Number).map(recordProcess);
    expect(processes).not.toEqual([]);
    await interrupt();
    await waitUntil('the lab is removed', () => !existsSync(paths.root), WAIT);
    expect(globSync(`/run/netns/skeplab-${LAB_NAME}-{h1,switch,client,registry}`)).toEqual([]);
    expect(processes.filter(isAlive)).toEqual([]);
    expect(await reachablePorts()).toEqual([true, true]);
  }

  test('after Ctrl+C during "up"', async () => {
    const owner = start(cli(LAB_NAME, 'up', '--hosts=1'));
    await waitUntil('swarmd is starting', () => existsSync(h1.agentLog), WAIT);
    await expectRemovalAfter(() => process.kill(-(owner.pid ?? Number.NaN), 'SIGINT'));
  });

  test('after a test or benchmark is killed', async () => {
    const script = `import { Lab } from ${JSON.stringify(join(import.meta.dirname, 'lab.ts'))};
      await Lab.up({ hosts: 1, managers: 1, isBare: true }, ${JSON.stringify(LAB_NAME)});
      process.send('up');
      process.stdin.resume();`;
    const owner = start([process.execPath, '--input-type=module', '--eval', script]);
    await once(owner, 'message');
    await expectRemovalAfter(() => owner.kill('SIGKILL'));
  });

  test('by "down", if its state file is missing', async () => {
    await must(cli(LAB_NAME, 'up', '--hosts=1', '--bare'), { env });
    rmSync(paths.stateFile);
    await expectRemovalAfter(() => must(cli(LAB_NAME, 'down')));
  });
});
