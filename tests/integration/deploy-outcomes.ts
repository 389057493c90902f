import { afterAll, describe, expect, test } from 'vitest';

import { waitUntil, type CommandResult } from '@skep/lab';

import type { LabFixture } from './lab-fixture.ts';

/** Declares the tests of deploy outcomes in the caller's lab. `file` writes a temporary file and returns its path. */
export function describeDeployOutcomes(
  fixture: LabFixture,
  file: (name: string, text: string) => string,
): void {
  const swarm = (...args: string[]): Promise<CommandResult> => fixture.swarm('h1', ...args);
  const swarmOk = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
  const deploy = (
    stack: string,
    services: Record<string, object>,
    top: object = {},
  ): Promise<CommandResult> => {
    const entries = Object.entries(services).map(
      ([name, service]) => [name, { image: fixture.image, stop_signal: 'KILL', ...service }] as const,
    );
    const text = JSON.stringify({ ...top, services: Object.fromEntries(entries) });
    return swarm('stack', 'deploy', '-c', file(`${stack}.yaml`, text), stack);
  };
  const until = (what: string, isDone: () => Promise<boolean>): Promise<void> =>
    waitUntil(what, isDone, { timeoutMs: 30_000, everyMs: 250 });
  const sh = (script: string): { command: string[] } => ({ command: ['sh', '-c', script] });
  const update = { update_config: { monitor: '1s' } };

  // These steps start the CLI about 20 times, so they do not share the CPUs with the concurrent tests.
  describe.for([
    ['once', { restart: 'no', deploy: update }],
    ['job', { deploy: { mode: 'replicated-job', restart_policy: { condition: 'none' } } }],
  ] as const)('a stack with a migration (%s)', ([stack, policy]) => {
    afterAll(async () => {
      await swarm('stack', 'rm', stack);
    });
    const version = (name: string, code: number, top?: object): Promise<CommandResult> =>
      deploy(
        stack,
        {
          migrate: { ...policy, ...sh(`echo ran ${name}; exit ${String(code)}`) },
          web: {
            ...sh(`echo ${name}; sleep 999`),
            deploy: update,
            depends_on: { migrate: { condition: 'service_completed_successfully' } },
          },
        },
        top,
      );

    test('has the result of the migration as its deploy outcome', async () => {
      for (const name of ['v1', 'v2']) {
        const deployed = await version(name, 0);
        expect(deployed, deployed.stderr).toMatchObject({ exitCode: 0 });
      }
      // As in the console, the completed migration counts as a healthy slot.
      expect(await swarmOk('stack', 'ls')).toMatch(new RegExp(`^${stack} +2 +2/2 `, 'm'));

      const failed = await version('v3', 1);
      expect(failed, failed.stderr).toMatchObject({ exitCode: 6 });
      const blocked = `Blocked by dependency ${stack}_migrate`;
      expect(failed.stderr).toContain(`service ${stack}_web: ${blocked}`);
      await until('why reports it', async () =>
        (await swarm('why', `${stack}_web`)).stdout.includes(blocked),
      );
      for (const { stdout } of await Promise.all([swarm('doctor'), swarm('service', 'ls')])) {
        expect(stdout).toContain(blocked);
      }
      expect(await swarmOk('service', 'logs', `${stack}_migrate`)).toMatch(/ran v1.*ran v2.*ran v3/s);
      expect((await swarm('logs', `${stack}_web.2`)).stderr).toContain(`${stack}_web is scaled to 1`);
    });

    test('rolls back without running a migration again', async () => {
      await fixture.dockerOk('h1', 'service', 'rollback', `${stack}_migrate`);
      await swarmOk('stack', 'rollback', stack);
      const reverted = await version('v4', 1, { 'x-skep': { failure_action: 'rollback' } });
      expect(reverted, reverted.stderr).toMatchObject({ exitCode: 6 });
      expect(reverted.stderr).toContain(`stack ${stack} was rolled back to revision`);
      expect(reverted.stderr).not.toContain('swarm stack rollback');
      await until('the history has the rollback', async () =>
        /^6 (?=.*live)(?=.*system)/m.test(await swarmOk('stack', 'history', stack)),
      );
      expect(await swarmOk('stack', 'ls')).toMatch(new RegExp(`^${stack} +2 +2/2 `, 'm'));
      const runs = await swarmOk('service', 'logs', `${stack}_migrate`);
      expect(runs.match(/ran v[2-4]/g)).toEqual(['ran v2', 'ran v3', 'ran v4']);
      expect((await swarmOk('service', 'logs', `${stack}_web`)).match(/ v[2-4]$/gm)).toEqual([' v2']);
    });
  });

  describe.concurrent('deploy outcome', () => {
    test('decides when a renamed service is removed', async ({ onTestFinished }) => {
      onTestFinished(async () => {
        await swarm('stack', 'rm', 'renamed');
      });
      const version = (name: string, script: string): Promise<CommandResult> =>
        deploy('renamed', { [name]: { ...sh(script), restart: 'no', deploy: update } });
      await version('a', 'sleep 999');
      expect(await version('b', 'exit 1')).toMatchObject({ exitCode: 6 });
      expect(await swarmOk('stack', 'services', 'renamed')).toMatch(/renamed_a .* 1\/1/);
      const deployed = await version('c', 'sleep 999');
      expect(deployed, deployed.stderr).toMatchObject({ exitCode: 0 });
      await until(
        'the old services are removed',
        async () => !/renamed_[ab]/.test(await swarmOk('stack', 'services', 'renamed')),
      );
    });

    test('is a success for a service without restart that exits with 0', async ({ onTestFinished }) => {
      onTestFinished(async () => {
        await swarm('stack', 'rm', 'plain');
      });
      const deployed = await deploy('plain', { setup: sh('true') });
      expect(deployed, deployed.stderr).toMatchObject({ exitCode: 0 });
      expect(await swarmOk('service', 'ls')).toMatch(/plain_setup .*\(1 completed\)/);
    });

    test('lists the services that were and were not rolled back', async ({ onTestFinished }) => {
      onTestFinished(async () => {
        await swarm('stack', 'rm', 'part');
      });
      const rollbackPolicy = {
        update_config: { failure_action: 'rollback', monitor: '3s' },
        rollback_config: { monitor: '1s' },
      };
      const version = (web: string, worker: string): Promise<CommandResult> =>
        deploy('part', {
          web: { ...sh(web), deploy: rollbackPolicy },
          worker: { ...sh(worker), deploy: update },
        });
      await version('sleep 998', 'sleep 998');
      const { stderr } = await version('exit 1', 'sleep 999');
      expect(stderr).toContain('rolled back: part_web; not rolled back: part_worker');
    });

    test('is explained by the health check that a task waits for', async ({ onTestFinished }) => {
      onTestFinished(async () => {
        await swarm('service', 'rm', 'checked');
      });
      const flags = ['--health-cmd', 'test -f /ok', '--health-start-period', '10m', '--stop-signal', 'KILL'];
      await swarmOk('service', 'create', '-d', '--name', 'checked', ...flags, fixture.image, 'sleep', '999');
      await until('why names the check', async () =>
        (await swarm('why', 'checked')).stdout.includes('its health check (test) has not passed yet'),
      );
    });

    test('warns of a newer local build', async ({ onTestFinished }) => {
      onTestFinished(async () => {
        await swarm('service', 'rm', 'built');
      });
      const docker = (...args: string[]): Promise<string> => fixture.dockerOk('h1', ...args);
      await docker('create', '--name', 'base', fixture.image, 'true');
      await docker('commit', '-c', 'ENV V=1', 'base', 'built');
      await swarmOk('service', 'create', '--name', 'built', '--stop-signal', 'KILL', 'built', 'sleep', '999');
      await docker('commit', '-c', 'ENV V=2', 'base', 'built');
      await docker('rm', 'base');
      await until('the update warns', async () =>
        (await swarm('service', 'update', '-d', '--force', 'built')).stderr.includes(
          'a newer build has this tag on h1',
        ),
      );
    });
  });
}
