import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { mustCall, waitUntil } from '@skep/lab';
import type { JobRun } from '@skep/model';

import { LabFixture } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });

const swarmOk = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
const runs = async (): Promise<JobRun[]> =>
  JSON.parse(await swarmOk('schedule', 'history', '--format', 'json', 'cron_count')) as JobRun[];
const deploy = (exitCode: number): Promise<string> => {
  const count = {
    image: fixture.image,
    command: ['sh', '-c', `echo x >>/data/runs; echo "run $$(wc -l </data/runs)"; exit ${String(exitCode)}`],
    volumes: ['data:/data'],
    deploy: {
      mode: 'replicated-job',
      restart_policy: { condition: 'none' },
      labels: { 'skep.schedule': '*/2 * * * * *' },
    },
  };
  const file = join(fixture.lab.paths.root, 'cron.yaml');
  writeFileSync(file, JSON.stringify({ services: { count }, volumes: { data: {} } }));
  return swarmOk('stack', 'deploy', '-c', file, 'cron');
};
/** Polling with the CLI would occupy a CPU. */
const pollRuns = async (): Promise<JobRun[]> => {
  const request = { method: 'GET', path: '/api/v1/services/cron_count/schedule' };
  return ((await mustCall(fixture.lab.host('h1').paths.apiSocket, request)) as { runs: JobRun[] }).runs;
};
const until = (what: string, isDone: (all: JobRun[]) => boolean): Promise<void> =>
  waitUntil(what, async () => isDone(await pollRuns()), { timeoutMs: 30_000, everyMs: 250 });

test('a scheduled job runs with its volume, stays suspended after a deploy and reports a failure', async ({
  onTestFinished,
}) => {
  onTestFinished(async () => {
    await fixture.swarm('h1', 'stack', 'rm', 'cron');
  });
  await deploy(0);
  await until('a run succeeds', (all) => all.some(({ state }) => state === 'succeeded'));
  await swarmOk('schedule', 'suspend', 'cron_count');
  await until('no run is in progress', (all) => all.every(({ state }) => state !== 'running'));
  const before = await runs();
  await deploy(3);
  expect(await swarmOk('schedule', 'ls')).toMatch(/^cron_count .* suspended /m);
  expect(await runs()).toEqual(before);

  const failed = await fixture.swarm('h1', 'schedule', 'run', 'cron_count');
  expect(failed.exitCode, failed.stderr).toBe(6);
  expect((await runs())[0]).toMatchObject({ trigger: 'manual', state: 'failed', tasks: [{ exitCode: 3 }] });
  const succeeded = before.filter(({ state }) => state === 'succeeded').length;
  expect((await swarmOk('schedule', 'logs', '--raw', 'cron_count')).trim()).toBe(
    `run ${String(succeeded + 1)}`,
  );
  await swarmOk('schedule', 'resume', 'cron_count');
  expect((await fixture.swarm('h1', 'why', 'cron_count')).stdout).toMatch(/Run \d+ of cron_count failed/);
});

test('jobs and one-off tasks stay on the good release after a failed migration', async ({
  onTestFinished,
}) => {
  onTestFinished(async () => {
    await fixture.swarm('h1', 'stack', 'rm', 'unit');
  });
  const release = async (version: string): Promise<number> => {
    const app = { image: fixture.image, stop_signal: 'SIGKILL', environment: { V: version } };
    const job = {
      ...app,
      command: ['sh', '-c', 'echo "release $$V"'],
      deploy: { mode: 'replicated-job', labels: { 'skep.schedule': 'manual' } },
    };
    const web = { ...app, command: 'sleep 3000', pre_start: [{ command: `test ${version} = 1` }] };
    const file = join(fixture.lab.paths.root, 'unit.yaml');
    writeFileSync(
      file,
      JSON.stringify({ services: { web, plain: job, dependent: { ...job, depends_on: ['web'] } } }),
    );
    return (await fixture.swarm('h1', 'stack', 'deploy', '-c', file, 'unit')).exitCode;
  };
  expect([await release('1'), await release('2')]).toEqual([0, 6]);
  for (const job of ['unit_plain', 'unit_dependent']) {
    await swarmOk('schedule', 'run', job);
    expect((await swarmOk('schedule', 'logs', '--raw', job)).trim()).toBe('release 1');
  }
  expect((await swarmOk('run', 'unit_web', 'sh', '-c', 'echo $V')).trim()).toBe('1');
  await swarmOk('stack', 'rollback', 'unit');
  const again = await fixture.swarm('h1', 'stack', 'rollback', 'unit');
  expect(again.stderr).toContain('stack unit was already rolled back');
});
