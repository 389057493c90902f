import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { Client, Operation } from '@skep/contract';
import { VERSION } from '@skep/kernel';
import { callSocket } from '@skep/lab';
import type { UserRole } from '@skep/model';

import { LabFixture } from '../integration/lab-fixture.ts';
import { AUTOMATION_SCENARIOS } from './automation-scenarios.ts';
import { BUILD_SCENARIOS } from './build-scenarios.ts';
import { cliScenarios } from './cli-scenarios.ts';
import { runCliStep, runningTaskId } from './cli-step-runner.ts';
import { CLI_STEPS, COMMANDS_WITHOUT_STEP } from './cli-steps.ts';
import { ClientLab, PASSWORD, ROLES } from './client-lab.ts';
import { CLUSTER_SCENARIOS } from './cluster-scenarios.ts';
import { ContractSession, isAllowed, type SessionOptions } from './contract-session.ts';
import { HostPrograms, waitForManager } from './host-programs.ts';
import { buildRelease } from './release-build.ts';
import { ReleasedCli, listCommands } from './released-cli.ts';
import { loadContract } from './released-contract.ts';
import { RELEASES } from './releases.ts';
import { EVENTUALLY, post } from './sample-cluster.ts';
import { SOCKET_CHECKS, checkRejected, socketsOf } from './socket-checks.ts';
import { STORAGE_SCENARIOS } from './storage-scenarios.ts';
import { TLS_SCENARIOS } from './tls-scenarios.ts';
import { WORKLOAD_SCENARIOS } from './workload-scenarios.ts';

/** Pairs of operation and role that the contract allows but that cannot succeed. */
const CANNOT_SUCCEED = [
  // Creates the first administrator.
  /^setUp as (?!admin)/,
  // Possible only while no user exists. The first test calls it on the manager's socket.
  /^createSetupToken as admin$/,
  // Possible only in a restored cluster. The last test calls it through the CLI.
  /^endRecovery as admin$/,
  // Needs the permission to remove each item; a scenario checks the rejection.
  /^pruneHosts as (?!admin)/,
];

// The released contracts and commands decide which tests exist.
const BUILT = await Promise.all(
  RELEASES.map(async (release) => ({ ...release, build: await buildRelease(release) })),
);

describe.each(BUILT)('the $version clients with the current manager', ({ build, ...release }) => {
  const fixture = new LabFixture({ hosts: 2, managers: 1, isBare: true });
  const lab = new ClientLab(fixture);
  const cli = new ReleasedCli(lab, build);
  const contract = loadContract(build);
  const commands = listCommands(build);
  const operations = Object.keys(contract.ENDPOINTS) as Operation[];
  const options: SessionOptions = { lab, release, contract, succeeded: new Set() };
  const sessions = Object.fromEntries(
    ROLES.map((role) => [role, new ContractSession(options, role)]),
  ) as Record<UserRole, ContractSession>;
  const { admin } = sessions;

  beforeAll(async () => {
    const { address, apiSocket } = lab.manager.paths;
    const worker = fixture.lab.host('h2');
    await new HostPrograms(worker, ['--upgrade-command=/bin/false']).switchToToday();
    await cli.ok(`--host unix://${apiSocket} init --advertise-addr ${address}`);
    // Keeps a busy machine from marking a node as down.
    await fixture.dockerOk('h1', 'swarm update --dispatcher-heartbeat 1m');
    const token = await fixture.dockerOk('h1', 'swarm join-token --quiet worker');
    await post(worker, '/local/v1/join', { token, remoteAddrs: [`${address}:2377`] });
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
    test('sets up the cluster and signs in with each role', async () => {
      const local = contract.createClient(async ({ method, path }) => {
        const { status, body } = await callSocket(lab.manager.paths.apiSocket, { method, path });
        return { status, body: JSON.stringify(body) };
      });
      if (commands.includes('setup-link')) {
        expect(await cli.ok(`--host unix://${lab.manager.paths.apiSocket} setup-link`)).toContain('https://');
      }
      const { token } = await local.call('createSetupToken');
      await admin.call('setUp', { body: { token, username: 'admin', password: PASSWORD } });
      for (const role of ROLES.filter((each) => each !== 'admin')) {
        await admin.call('createUser', { body: { name: role, role, password: PASSWORD } });
        await sessions[role].signIn();
      }
    });

    test.each(ROLES)('reads the permissions of %s', async (role) => {
      const released = expect.arrayContaining([...contract.ROLE_PERMISSIONS[role]]) as unknown;
      const { call } = sessions[role];
      expect((await call('getMe')).allPermissions).toEqual(released);
      // The console of a release stays open in browsers during an upgrade.
      const headers = { ...sessions[role].headers, 'x-requested-with': 'console' };
      const { body } = await lab.send({ method: 'GET', path: '/api/v1/me', headers });
      expect(JSON.parse(body)).toMatchObject({ permissions: released });
    });

    test.each(ROLES.slice(0, -1))('is denied every operation that %s may not call', async (role) => {
      const denied = operations.filter((operation) => !isAllowed(options, role, operation));
      expect(denied).not.toEqual([]);
      for (const operation of denied) {
        const { path = '', example } = contract.ENDPOINTS[operation] ?? {};
        const params = Object.fromEntries(path.match(/(?<=:)\w+/g)?.map((name) => [name, 'web']) ?? []);
        const call = sessions[role].call(operation, { params, body: example } as never);
        await expect(call, operation).rejects.toMatchObject({ code: 'permission_denied' });
      }
    });

    describe.each(Object.entries(socketsOf(contract)))(
      'the %s socket',
      (name, { path: template, access }) => {
        test.each(ROLES)('as %s', async (role) => {
          const task = await runningTaskId(lab);
          const path = template
            .replace(':task', task)
            .replace(':service', 'web')
            .replace(':node', 'h1')
            .replace(':container', 'alone');
          const mayOpen = ['signed-in', ...contract.ROLE_PERMISSIONS[role]].includes(access);
          const check = mayOpen ? SOCKET_CHECKS[name] : checkRejected;
          expect(check, `a check for the ${name} socket`).toBeDefined();
          await check?.({ lab, contract, session: sessions[role], path });
        });
      },
    );

    const scenarios = [
      ...WORKLOAD_SCENARIOS,
      ...AUTOMATION_SCENARIOS,
      ...BUILD_SCENARIOS,
      ...STORAGE_SCENARIOS,
      ...TLS_SCENARIOS,
      ...CLUSTER_SCENARIOS,
    ];
    for (const [index, { title, lowestRole = 'viewer', requires, run }] of scenarios.entries()) {
      const roles =
        requires === undefined || admin.has(requires) ? ROLES.slice(ROLES.indexOf(lowestRole)) : [];
      for (const role of roles) {
        test(`${title} as ${role}`, async () => {
          const session = sessions[role];
          const call: Client['call'] = (operation, ...input) =>
            (session.may(operation) ? session : admin).call(operation, ...input);
          await run({
            call,
            has: (operation) => session.has(operation),
            role,
            roles: Object.keys(contract.ROLE_PERMISSIONS),
            name: `${role}${String(index)}`,
            lab,
          });
        });
      }
    }

    test('reads the events and the audit log of all scenarios', async () => {
      const query = { limit: 100 };
      for (const session of Object.values(sessions)) {
        expect((await session.call('listEvents', { query })).items).not.toEqual([]);
      }
      // In pages, because clients since 0.2.0 validate only the first 100 items.
      let page = await admin.call('listAudit', { query });
      expect(page.items).toHaveLength(query.limit);
      while (page.next !== undefined) {
        page = await admin.call('listAudit', { query: { ...query, cursor: page.next } });
      }
    });

    test('has called every operation with every role that may call it', () => {
      const expected = operations.flatMap((operation) =>
        ROLES.filter((role) => isAllowed(options, role, operation)).map((role) => `${operation} as ${role}`),
      );
      const missing = expected.filter((pair) => !options.succeeded.has(pair));
      expect(missing.filter((pair) => !CANNOT_SUCCEED.some((pattern) => pattern.test(pair)))).toEqual([]);
    });
  });

  describe('swarm', () => {
    const steps = CLI_STEPS.filter(
      ([, command, , { requires = command } = {}]) =>
        commands.includes(command) && commands.includes(requires),
    );

    beforeAll(async () => {
      const fingerprint = await cli.ok(`--host unix://${lab.manager.paths.apiSocket} ca --fingerprint`);
      for (const role of ROLES) {
        const flags = `--user ${role} --name ${role} --password-stdin --ca-fingerprint ${fingerprint}`;
        await cli.ok(`login ${flags} ${lab.url}`, PASSWORD);
      }
    });

    test('has a step for every command', () => {
      const isCovered = (command: string): boolean =>
        steps.some((step) => step[1] === command) ||
        COMMANDS_WITHOUT_STEP.some(([pattern]) => pattern.test(command));
      expect(commands).toContain('service create');
      expect(commands.filter((command) => !isCovered(command))).toEqual([]);
    });

    for (const step of steps) {
      test(`${step[1]} as ${step[0]}`, () => runCliStep(lab, cli, step));
    }

    if (commands.includes('recover')) {
      cliScenarios(lab, cli);
    }
  });
});
