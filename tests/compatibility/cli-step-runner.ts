import { request } from 'node:http';

import { expect, vi } from 'vitest';

import type { ResponseOf } from '@skep/contract';
import { ERROR_MAPPINGS } from '@skep/kernel';

import type { CliStep } from './cli-step.ts';
import { ROLES, type ClientLab } from './client-lab.ts';
import type { ReleasedCli } from './released-cli.ts';
import { EVENTUALLY, get, post } from './sample-cluster.ts';

/** The values of `$NAME` in a step. */
const VARIABLES: Readonly<Record<string, (lab: ClientLab) => string | Promise<string>>> = {
  $IMAGE: ({ fixture }) => fixture.image,
  $MANAGER: ({ manager }) => manager.paths.address,
  $TASK: runningTaskId,
  $JOIN_TOKEN: ({ fixture }) => fixture.dockerOk('h1', 'swarm join-token --quiet worker'),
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

/** Runs a step: every lower role is denied, then the caller succeeds. Every role runs what a viewer may run. */
export function runCliStep(lab: ClientLab, cli: ReleasedCli, step: CliStep): Promise<void> {
  const run = (): Promise<void> => runForRoles(lab, cli, step);
  return step[3]?.freezesWorker === true ? lab.withFrozenWorker(run) : run();
}

async function runForRoles(lab: ClientLab, cli: ReleasedCli, step: CliStep): Promise<void> {
  const [caller, command, args = '', { input, output = /^/, polls = false } = {}] = step;
  const argv = `${command} ${await expand(lab, args)}`.trim().split(' ');
  const stdin = input === undefined ? undefined : await expand(lab, input);
  const expectSuccess = async (target: readonly string[]): Promise<void> => {
    const result = await cli.run([...target, ...argv], stdin);
    const message = `swarm ${[...target, ...argv].join(' ')}\n${result.output}`;
    expect(result.exitCode, message).toBe(0);
    expect(result.output, message).toMatch(output);
  };
  if (caller === 'h1' || caller === 'h2') {
    await expectSuccess(['--host', `unix://${lab.fixture.lab.host(caller).paths.apiSocket}`]);
    return;
  }
  for (const role of ROLES.slice(0, ROLES.indexOf(caller))) {
    const denied = await cli.run(['--context', role, ...argv], stdin);
    // `exec` reports a rejected WebSocket handshake as a lost connection, and `run` has one exit code for all errors.
    const isDenied =
      denied.exitCode === ERROR_MAPPINGS.permission_denied.exitCode ||
      /server response: 403|lacks the permission service\.run/.test(denied.output);
    expect(isDenied, `${command} is denied to ${role}\n${denied.output}`).toBe(true);
  }
  for (const role of caller === 'viewer' ? ROLES : [caller]) {
    const attempt = (): Promise<void> => expectSuccess(['--context', role]);
    await (polls ? vi.waitFor(attempt, EVENTUALLY) : attempt());
  }
}
