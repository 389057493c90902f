import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { Operation } from '@skep/contract';
import { VERSION, present } from '@skep/kernel';

import { LabFixture } from '../integration/lab-fixture.ts';
import { runCliStep, runningTaskId } from './cli-step-runner.ts';
import { CLI_STEPS } from './cli-steps.ts';
import { ClientLab, PASSWORD, ROLES } from './client-lab.ts';
import { ContractSession } from './contract-session.ts';
import { HostPrograms, waitForManager } from './host-programs.ts';
import { buildRelease } from './release-build.ts';
import { ReleasedCli } from './released-cli.ts';
import { loadContract } from './released-contract.ts';
import { PREVIOUS } from './releases.ts';
import { EVENTUALLY } from './sample-cluster.ts';
import { SOCKET_CHECKS } from './socket-checks.ts';

/**
 * Runs the client library and the CLI of the previous release against a current cluster. schemas.itest.ts compares all
 * operations, so the library is only sampled here. The CLI sends its requests through the same library.
 */
const build = await buildRelease(PREVIOUS);
const fixture = new LabFixture({ hosts: 2, managers: 1, isBare: true });
const lab = new ClientLab(fixture);
const cli = new ReleasedCli(lab, build);
const contract = loadContract(build);
const admin = new ContractSession(lab, contract);

beforeAll(async () => {
  const { address, apiSocket } = lab.manager.paths;
  const worker = fixture.lab.host('h2');
  await new HostPrograms(worker, ['--upgrade-command=/bin/false']).switchToToday();
  await cli.ok(`--host unix://${apiSocket} init --advertise-addr ${address}`);
  // Keeps a busy machine from marking a node as down.
  await fixture.dockerOk('h1', 'swarm update --dispatcher-heartbeat 1m');
  const token = await fixture.dockerOk('h1', 'swarm join-token --quiet worker');
  await cli.ok(`--host unix://${worker.paths.apiSocket} join --token ${token} ${address}:2377`);
  await lab.start();
  const sleeper = [fixture.image, 'sh', '-c', 'httpd -h /etc; echo hello; exec sleep 9999'];
  await fixture.dockerOk(
    'h1',
    'service create --detach --name web --constraint node.hostname==h1',
    ...sleeper,
  );
  await fixture.dockerOk('h1', 'run --detach --name alone --network none --volume data:/data', ...sleeper);
  await fixture.waitReplicas('h1', 'web', '1/1', EVENTUALLY.timeout);
  await fixture.lab.waitReady(2);
  await waitForManager(lab.manager, VERSION);
}, 300_000);

afterAll(() => {
  cli.stop();
  lab.stop();
});

describe('@skep/contract', () => {
  test('sets up the cluster', async () => {
    const link = await cli.ok(`--host unix://${lab.manager.paths.apiSocket} setup-link`);
    const [, token = ''] = /#token=(\S+)/.exec(link) ?? [];
    await admin.call('setUp', { body: { token, username: 'admin', password: PASSWORD } });
    for (const role of ROLES.filter((each) => each !== 'admin')) {
      await admin.call('createUser', { body: { name: role, role, password: PASSWORD } });
    }
  });

  test.each(ROLES)('signs in as %s, reads the permissions and signs out', async (role) => {
    const { call } = new ContractSession(lab, contract);
    await call('signIn', { body: { username: role, password: PASSWORD } });
    const permissions = expect.arrayContaining([...contract.ROLE_PERMISSIONS[role]]) as unknown;
    // The manual of the release tells programs to read this field.
    expect(await call('getMe')).toMatchObject({ role, allPermissions: permissions });
    await call('signOut');
    await expect(call('getMe')).rejects.toMatchObject({ code: 'unauthenticated' });
  });

  test('reads an error with its fields', async () => {
    await expect(
      admin.call('createNetwork', { body: { name: 'a b', driver: 'overlay' } }),
    ).rejects.toMatchObject({
      code: 'invalid_argument',
      fields: [{ path: 'name' }],
    });
  });

  test('writes back the specs that it has read', async () => {
    const service = { params: { service: 'web' } };
    const { spec } = await admin.call('getService', service);
    expect((await admin.call('putService', { ...service, body: spec })).item.spec).toEqual(spec);
    const node = { params: { node: 'h2' } };
    await admin.call('putNode', { ...node, body: (await admin.call('getNode', node)).spec });
  });

  test('reads every list', async () => {
    const lists = Object.entries(contract.ENDPOINTS).filter(
      ([name, { path, query }]) =>
        name.startsWith('list') && !path.includes(':') && query.safeParse({}).success,
    );
    expect(lists.length).toBeGreaterThan(20);
    for (const [name] of lists) {
      await expect.soft(admin.call(name as Operation, {}), name).resolves.toBeDefined();
    }
  });

  test.each(Object.entries(SOCKET_CHECKS))('uses the %s socket', async (name, check) => {
    const path = present(contract.SOCKETS[name], `the ${name} socket`)
      .path.replace(':task', await runningTaskId(lab))
      .replace(':service', 'web')
      .replace(':node', 'h1')
      .replace(':container', 'alone');
    await check({ lab, contract, session: admin, path });
  });
});

describe('swarm', () => {
  beforeAll(async () => {
    const fingerprint = await cli.ok(`--host unix://${lab.manager.paths.apiSocket} ca --fingerprint`);
    for (const role of ROLES) {
      const flags = `--user ${role} --name ${role} --password-stdin --ca-fingerprint ${fingerprint}`;
      await cli.ok(`login ${flags} ${lab.url}`, PASSWORD);
    }
  });

  for (const step of CLI_STEPS) {
    test(`${step[1]} as ${step[0]}`, () => runCliStep(lab, cli, step));
  }
});
