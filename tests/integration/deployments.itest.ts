import { expect, onTestFinished, test } from 'vitest';

import type { DeploymentView } from '@skep/contract';
import { GitServer } from '@skep/controlplane/testing';

import { LabFixture } from './lab-fixture.ts';
import { listenInLab } from './lab-servers.ts';

const fixture = new LabFixture({ hosts: 1, managers: 1, readsHistory: false });
const WAIT = { timeout: 45_000, interval: 1000 };

const swarm = (line: string): Promise<string> => fixture.swarmOk('h1', line);
const latest = async (name: string): Promise<DeploymentView | undefined> =>
  (JSON.parse(await swarm(`deployment inspect ${name}`)) as DeploymentView[])[0];

function compose(migration: string, web: object = {}, settings: object = {}): Record<string, string> {
  const common = { image: fixture.image, stop_signal: 'KILL', deploy: { update_config: { monitor: '1s' } } };
  const services = {
    migrate: { ...common, restart: 'no', command: ['sh', '-c', migration] },
    web: {
      ...common,
      command: ['sleep', '999'],
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
      ...web,
    },
  };
  return { 'compose.yaml': JSON.stringify({ services, 'x-skep': settings }) };
}

async function expectFailedSync(reason: RegExp): Promise<void> {
  const { exitCode, stderr } = await fixture.swarm('h1', 'stack git --sync shop');
  expect(stderr).toMatch(reason);
  expect(exitCode).toBe(6);
}

test('every command shows the result of each commit, without the history database', async () => {
  const git = await new GitServer().start(await listenInLab(fixture.lab, fixture.report.client.ip));
  onTestFinished(() => git.stop());
  git.commit(compose('true'), 'Open');
  await swarm(`stack deploy --git ${git.address()} shop`);
  expect(await latest('shop')).toMatchObject({
    state: 'live',
    phases: [{ name: 'migration' }, { name: 'rollout' }],
  });

  git.commit(compose('echo no such column; false', { environment: { V: '2' } }), 'Migrate');
  await expectFailedSync(/deployment \w+: failed/);
  await expectFailedSync(/deployment \w+: failed: shop_migrate/);
  expect(await swarm('deployment logs shop')).toMatch(/^==> migration: failed.*\| no such column/s);
  expect(await swarm('stack ls')).toMatch(/^shop .* failed +\S/m);

  const image = `${fixture.report.registry}/shop/late:1`;
  git.commit(compose('true', { image }), 'Early');
  await expectFailedSync(/failed \(retrying\)/);
  expect(await swarm('stack git shop')).toMatch(/^deployment: \w+, failed \(retrying\): shop_web/m);
  await fixture.dockerOk('h1', 'tag', fixture.image, image);
  await fixture.dockerOk('h1', 'push', image);
  await expect.poll(async () => (await latest('shop'))?.state, WAIT).toBe('live');
  expect(await swarm('stack history shop')).toMatch(/ live .*Early\n2 .* failed .*\n1 .* superseded /);
  expect(await swarm('deployment inspect --pretty shop')).toContain(`-> ${image}`);

  const steps = [{ command: ['sh', '-c', 'echo table is locked; false'] }];
  git.commit(compose('true', { pre_start: steps }, { failure_action: 'rollback' }), 'Hook');
  await expectFailedSync(/deployment \w+: (failed|rolled back)/);
  await expect.poll(() => swarm('stack history shop'), WAIT).toMatch(/ live .*\n.* rolled back .*Hook/);
  expect(await swarm('stack ls')).toMatch(/^shop .* rolled back +\S/m);
  expect(await swarm('deployment logs --phase migration shop')).toContain('table is locked');

  await fixture.dockerOk('h1', 'service update -d --update-failure-action rollback --args false shop_web');
  await expect.poll(() => latest('shop'), WAIT).toMatchObject({ kind: 'service', state: 'rolledBack' });
  expect(await swarm('deployment ls --result rolled-back')).toMatch(/^ID .*\n.* shop_web .*\n.* Hook$/);
}, 240_000);
