import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@skep/kernel/testing';
import { expect, test } from 'vitest';

import type { CommandResult } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** Tests `network_mode: service:NAME` with real containers. Each test builds on the one before. */
const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });
const WAIT_MS = 60_000;

const sh = (script: string): string[] => ['sh', '-c', script];
const POLICY = {
  restart_policy: { delay: '100ms' },
  update_config: { monitor: '1s', order: 'start-first', failure_action: 'rollback' },
};

/** Only `web` listens, on the port that `vpn` publishes. It needs `vpn` to be healthy, and its network while it stops. */
function stack(verb: string, changes: { vpn?: object; web?: object } = {}): Promise<CommandResult> {
  const common = { image: fixture.image, init: true };
  const services = {
    db: {
      ...common,
      command: sh('echo rows >/tmp/index.html; exec httpd -f -h /tmp'),
      deploy: { placement: { constraints: ['node.hostname==h1'] } },
    },
    vpn: {
      ...common,
      command: sh('sleep 1; echo tunnel >/tmp/index.html; exec httpd -f -p 127.0.0.1:9000 -h /tmp'),
      healthcheck: {
        test: 'wget -qO- 127.0.0.1:9000',
        interval: '500ms',
        start_period: '30s',
        start_interval: '500ms',
      },
      ports: ['18098:8000'],
      deploy: POLICY,
      ...changes.vpn,
    },
    web: {
      ...common,
      network_mode: 'service:vpn',
      depends_on: { vpn: { condition: 'service_healthy' } },
      command: sh(
        `trap 'sleep 1; echo bye-$$(wget -qO- 127.0.0.1:9000); exit' TERM; wget -qO /tmp/index.html 127.0.0.1:9000 || exit 9; httpd -f -p 8000 -h /tmp & wait`,
      ),
      deploy: { ...POLICY, placement: { constraints: ['node.labels.web==yes'] } },
      ...changes.web,
    },
  };
  const file = join(fixture.folder, 'shop.yml');
  writeFileSync(file, JSON.stringify({ services }));
  return fixture.swarm('h1', `stack ${verb} -c`, file, 'shop');
}

const container = (name: string, host = 'h2'): Promise<string> =>
  fixture.dockerOk(host, `ps --quiet --filter name=shop_${name}.1`);
const inDb = async (script: string): Promise<CommandResult> =>
  fixture.docker('h1', 'exec', await container('db', 'h1'), ...sh(script));
const untilServing = (): Promise<unknown> =>
  until(async () => (await inDb('timeout 2 wget -qO- vpn:8000')).stdout.includes('tunnel'), WAIT_MS);

async function untilReplaced(name: string, before: string, host = 'h2'): Promise<void> {
  await until(async () => {
    const now = await container(name, host);
    return now !== '' && !now.includes(before);
  }, WAIT_MS);
  await untilServing();
}

function expectSuccess({ exitCode, stdout, stderr }: CommandResult): void {
  expect(exitCode, stdout + stderr).toBe(0);
}

test('both tasks wait for a node that suits the sidecar, and then start in order', async () => {
  expect((await stack('plan')).stdout).toContain('requirements of a sidecar');
  expectSuccess(await stack('deploy --detach'));
  await until(
    async () => (await fixture.swarm('h1', 'why shop_vpn')).stdout.includes('its sidecar shop_web'),
    WAIT_MS,
  );
  expect((await fixture.swarm('h1', 'why shop_web')).stdout).toContain('swarm why shop_vpn');
  await fixture.dockerOk('h1', 'node update --label-add web=yes h2');
  await fixture.waitReplicas('h1', 'shop_db', '1/1');
  await untilServing();
  expect(await fixture.dockerOk('h1', 'service ps shop_web')).not.toContain('Failed');
  expect((await stack('plan --resolve-image never')).stdout).toContain('nothing to change');
});

test('a sidecar and its one-off tasks have the DNS and the loopback interface of the target', async () => {
  expect(await fixture.dockerOk('h2', 'exec', await container('web'), 'wget', '-qO-', 'db')).toBe('rows');
  expect(await fixture.swarmOk('h1', 'run shop_web wget -qO- 127.0.0.1:9000')).toBe('tunnel');
});

test('an update with the Docker CLI replaces only the sidecar', async () => {
  const [vpn, web] = [await container('vpn'), await container('web')];
  await fixture.dockerOk('h1', 'service update --quiet --env-add A=1 shop_web');
  await untilReplaced('web', web);
  expect(await container('vpn')).toBe(vpn);
});

test('a start-first update of the target loses no request, and stops the sidecar first', async () => {
  const web = await container('web');
  const requests = inDb('until test -e /tmp/end; do wget -qO- vpn:8000 2>&1; sleep 0.1; done | sort -u');
  expectSuccess(await stack('deploy', { vpn: { environment: { V: '2' } } }));
  await untilReplaced('web', web);
  await inDb('touch /tmp/end');
  expect((await requests).stdout.trim()).toBe('tunnel');
  expect(await fixture.dockerOk('h2', 'logs', web)).toContain('bye-tunnel');
});

test('a release of the target that breaks the sidecar is rolled back, and the old tasks stay', async () => {
  const web = await container('web');
  const deploy = { ...POLICY, labels: { 'skep.update.deadline': '10s' } };
  const result = await stack('deploy', {
    vpn: { command: ['sleep', '777'], healthcheck: { disable: true }, deploy },
  });
  expect(result.exitCode, result.stdout + result.stderr).toBe(6);
  await until(async () => (await container('web')) === web, WAIT_MS);
  await untilServing();
});

test('both keep running when the agent restarts, and are replaced when the target crashes', async () => {
  await until(async () => !(await container('vpn')).includes('\n'), WAIT_MS);
  const web = await container('web');
  await fixture.lab.host('h2').killAgent();
  await fixture.lab.host('h2').startAgent();
  await untilServing();
  expect(await container('web')).toBe(web);
  await fixture.dockerOk('h2', 'kill', await container('vpn'));
  await untilReplaced('web', web);
});

test('both start again after a reboot', async () => {
  const web = await container('web');
  await fixture.lab.crash('h2');
  await fixture.lab.start('h2');
  await untilReplaced('web', web);
});

test('a drain moves both, and only the target can be scaled', async () => {
  const web = await container('web');
  await fixture.dockerOk('h1', 'node update --label-add web=yes h1');
  await fixture.dockerOk('h1', 'node update --availability drain h2');
  await untilReplaced('web', web, 'h1');
  expect((await fixture.swarm('h1', 'service scale shop_web=2')).stderr).toContain('scale shop_vpn instead');
  await fixture.swarmOk('h1', 'service scale shop_vpn=2');
  await fixture.waitReplicas('h1', 'shop_web', '2/2');
});

test('both stop and start with their stack', async () => {
  await fixture.swarmOk('h1', 'stack stop shop');
  expect(await container('web', 'h1')).toBe('');
  await fixture.swarmOk('h1', 'stack start shop');
  await fixture.waitReplicas('h1', 'shop_web', '2/2');
  await untilServing();
});

test('a target in use is removed only with its stack', async () => {
  expect((await fixture.swarm('h1', 'service rm shop_vpn')).stderr).toContain('in use by shop_web');
  await fixture.dockerOk('h1', 'stack rm shop');
  await until(async () => (await fixture.dockerOk('h1', 'ps --quiet --filter name=shop_')) === '', WAIT_MS);
});

test('the target moves with a volume of its sidecar', async () => {
  await fixture.swarmOk(
    'h1',
    'service create --name shop_net --stop-signal KILL',
    fixture.image,
    'sleep',
    '777',
  );
  await fixture.swarmOk(
    'h1',
    'service create --name shop_log --stop-signal KILL --network service:shop_net --mount source=log,target=/log',
    fixture.image,
    ...sh('echo start >>/log/starts; sleep 777'),
  );
  await fixture.dockerOk('h1', 'node update --availability active h2');
  await fixture.swarmOk('h1', 'volume move log --to h2');
  await until(async () => (await container('log')) !== '', WAIT_MS);
  expect(await fixture.dockerOk('h2', 'exec', await container('log'), 'cat', '/log/starts')).toBe(
    'start\nstart',
  );
  expect(await container('net', 'h1')).toBe('');
});
