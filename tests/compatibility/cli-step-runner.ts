import { request } from 'node:http';

import { expect, vi } from 'vitest';

import type { ResponseOf } from '@skep/contract';

import type { CliStep } from './cli-step.ts';
import type { ClientLab } from './client-lab.ts';
import type { ReleasedCli } from './released-cli.ts';
import { EVENTUALLY, get, post } from './sample-cluster.ts';

/** The values of `$NAME` in a step. */
const VARIABLES: Readonly<Record<string, (lab: ClientLab) => string | Promise<string>>> = {
  $IMAGE: ({ fixture }) => fixture.image,
  $TASK: runningTaskId,
  $UNLOCK_KEY: lockManager,
  $DOCKER_SOCKET: ({ manager }) => manager.paths.dockerSocket,
  $BACKUP: async ({ manager }) => {
    const { items } = (await get(manager, '/api/v1/cluster/backups')) as ResponseOf<'listBackups'>;
    return items[0]?.name ?? '';
  },
  $BOUND_VOLUME: async (lab) => {
    await lab.startOnManager('rows', '--mount source=rows,target=/data');
    await expect
      .poll(() => get(lab.manager, '/api/v1/volume-placements?volume=rows'), EVENTUALLY)
      .toHaveProperty('items.length', 1);
    return 'rows';
  },
  $TRANSFER: async ({ manager }) => {
    const move = { volume: 'rows', to: 'h1', replace: true };
    return ((await post(manager, '/api/v1/volume-transfers', move)) as ResponseOf<'moveVolume'>).item.id;
  },
  $COMPLETE_BUILD: (lab) => lab.buildId('complete'),
  $RUNNING_BUILD: (lab) => {
    const socketPath = lab.manager.paths.apiSocket;
    const headers = { 'content-type': 'application/octet-stream' };
    request({ socketPath, method: 'POST', path: '/api/v1/builds?node=h1', headers }).end(
      lab.buildRequest('RUN sleep 999'),
    );
    return lab.buildId('running');
  },
};

/** Returns the ID of the running task of `web`. */
export async function runningTaskId({ manager }: ClientLab): Promise<string> {
  const { items } = (await get(
    manager,
    '/api/v1/tasks?service=web&state=running',
  )) as ResponseOf<'listTasks'>;
  return items[0]?.id ?? '';
}

/** Restarts the manager so that it waits for the unlock key, and returns the key. */
async function lockManager({ fixture, manager }: ClientLab): Promise<string> {
  const key = await fixture.dockerOk('h1', 'swarm unlock-key --quiet');
  await manager.killManager();
  await vi.waitFor(async () => {
    expect(await get(manager, '/local/v1/info')).toMatchObject({ state: 'locked' });
  }, EVENTUALLY);
  return key;
}

async function expand(lab: ClientLab, text: string): Promise<string> {
  let expanded = text.replace(/(?<!\S)@(\S+)/g, (_, name: string) => lab.file(name));
  for (const [name, valueOf] of Object.entries(VARIABLES).filter(([each]) => text.includes(each))) {
    expanded = expanded.replace(name, await valueOf(lab));
  }
  return expanded;
}

/** Runs a step, which must succeed. */
export function runCliStep(lab: ClientLab, cli: ReleasedCli, step: CliStep): Promise<void> {
  const run = (): Promise<void> => runAsCaller(lab, cli, step);
  return step[3]?.freezesWorker === true ? lab.withFrozenWorker(run) : run();
}

async function runAsCaller(lab: ClientLab, cli: ReleasedCli, step: CliStep): Promise<void> {
  const [caller, command, args = '', { input, output = /^/, polls = false } = {}] = step;
  const argv = `${command} ${await expand(lab, args)}`.trim().split(' ');
  const stdin = input === undefined ? undefined : await expand(lab, input);
  const target =
    caller === 'h1' || caller === 'h2'
      ? ['--host', `unix://${lab.fixture.lab.host(caller).paths.apiSocket}`]
      : ['--context', caller];
  const attempt = async (): Promise<void> => {
    const result = await cli.run([...target, ...argv], stdin);
    const message = `swarm ${[...target, ...argv].join(' ')}\n${result.output}`;
    expect(result.exitCode, message).toBe(0);
    expect(result.output, message).toMatch(output);
  };
  await (polls ? vi.waitFor(attempt, EVENTUALLY) : attempt());
}
