import { expect, vi } from 'vitest';

import type { ResponseOf } from '@skep/contract';
import { ERROR_MAPPINGS } from '@skep/kernel';

import type { CliStep } from './cli-steps.ts';
import { ROLES, type ClientLab } from './client-lab.ts';
import type { ReleasedCli } from './released-cli.ts';
import { EVENTUALLY, get } from './sample-cluster.ts';

/** The values of `$NAME` in a step. */
const VARIABLES: Readonly<Record<string, (lab: ClientLab) => string | Promise<string>>> = {
  $IMAGE: ({ fixture }) => fixture.image,
  $MANAGER: ({ manager }) => manager.paths.address,
  $TASK: runningTaskId,
  $JOIN_TOKEN: ({ fixture }) => fixture.dockerOk('h1', 'swarm join-token --quiet worker'),
  $UNLOCK_KEY: lockManager,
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
  let expanded = text.replace(/@(\S+)/g, (_, name: string) => lab.file(name));
  for (const [name, valueOf] of Object.entries(VARIABLES).filter(([each]) => text.includes(each))) {
    expanded = expanded.replace(name, await valueOf(lab));
  }
  return expanded;
}

/** Runs a step: every lower role is denied, then the caller succeeds. Every role runs what a viewer may run. */
export async function runCliStep(lab: ClientLab, cli: ReleasedCli, step: CliStep): Promise<void> {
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
    // `exec` reports a rejected WebSocket handshake as a lost connection.
    const isDenied =
      denied.exitCode === ERROR_MAPPINGS.permission_denied.exitCode ||
      denied.output.includes('server response: 403');
    expect(isDenied, `${command} is denied to ${role}\n${denied.output}`).toBe(true);
  }
  for (const role of caller === 'viewer' ? ROLES : [caller]) {
    const attempt = (): Promise<void> => expectSuccess(['--context', role]);
    await (polls ? vi.waitFor(attempt, EVENTUALLY) : attempt());
  }
}
