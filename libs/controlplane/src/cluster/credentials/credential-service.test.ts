import { SwarmError } from '@skep/kernel';
import type { Login, Task } from '@skep/model';
import type { NewObject } from '@skep/store';
import type { RpcResponse } from '@skep/wire';
import { expect, test } from 'vitest';

import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import type { RpcServerPorts } from '../../transport/rpc-server.ts';
import { RpcLoopback, following } from '../../transport/testing/rpc-loopback.ts';
import { CredentialService, type CredentialPorts } from './credential-service.ts';

const IMAGE = 'registry.example.com/team/web:1';

/** Node n1 has the task t1 of the service s1. */
function newCluster(
  logins: readonly Partial<Login>[],
  ports: Partial<CredentialPorts> = {},
  server: Partial<RpcServerPorts> = {},
) {
  const state = new MemoryState();
  const run = state.run.bind(state);
  const task: NewObject<Task> = {
    id: 't1',
    serviceId: 's1',
    serviceName: 'web',
    slot: 1,
    nodeId: 'n1',
    spec: { container: { image: IMAGE } },
    specVersion: 1,
    status: { state: 'assigned', atMs: 1, message: '' },
    desiredState: 'running',
    networks: [],
  };
  run((tx) => {
    tx.create('task', task);
    logins.forEach((login, index) => {
      tx.create('login', { id: `l${String(index)}`, registry: 'registry.example.com', ...login });
    });
  });
  const service = new CredentialService({
    ...state.ports,
    audit: () => undefined,
    getHelperCredentials: () => Promise.reject(new SwarmError('failed_precondition', 'no login')),
    ...ports,
  });
  const loopback = new RpcLoopback(
    { pullCredentials: (request, { nodeId }) => service.nextCredentials(request, nodeId) },
    server,
  );
  const requestCredentials = (changes: object = {}, nodeId = 'n1'): Promise<RpcResponse<'pullCredentials'>> =>
    loopback.client(nodeId).call('pullCredentials', { taskId: 't1', image: IMAGE, refused: [], ...changes });
  return { requestCredentials, run, service };
}

const credentials = { username: 'ada', password: 'pw' };

test('sends credentials only to the node whose task needs the image', async () => {
  const { requestCredentials, run } = newCluster([{ credentials }]);
  expect(await requestCredentials()).toEqual({ t: 'login', login: { id: 'l0', credentials } });
  await expect(requestCredentials({}, 'n2')).rejects.toThrow('no task on this node currently needs');
  await expect(requestCredentials({ image: 'registry.example.com/other' })).rejects.toThrow(
    'no task on this node currently needs',
  );
  run((tx) => tx.patch('task', 't1', { desiredState: 'shutdown' }));
  await expect(requestCredentials()).rejects.toThrow('no task on this node currently needs');
});

test('sends credentials to a node that returns while its task can still be adopted', async () => {
  const { requestCredentials, run } = newCluster([{ credentials }]);
  run((tx) => tx.patch('task', 't1', { lostAtMs: 1 }));
  expect(await requestCredentials()).toMatchObject({ login: { credentials } });
});

test('returns the next credentials after a rejection, until none are left', async () => {
  const { requestCredentials } = newCluster([
    { serviceId: 's1', credentials },
    { credentials: { username: 'all' } },
  ]);
  expect(await requestCredentials()).toMatchObject({ login: { id: 'l0' } });
  expect(await requestCredentials({ refused: ['l0'] })).toMatchObject({ login: { id: 'l1' } });
  expect(await requestCredentials({ refused: ['l0', 'l1'] })).toEqual({ t: 'login' });
});

test('shares one helper result between concurrent requests', async () => {
  let calls = 0;
  const getHelperCredentials = (name: string, registry: string): Promise<typeof credentials> => {
    calls += 1;
    return Promise.resolve({ username: `${name}@${registry}`, password: 'pw' });
  };
  const { requestCredentials } = newCluster([{ helper: 'ecr-login' }], { getHelperCredentials });
  const [first] = await Promise.all([requestCredentials(), requestCredentials()]);
  expect(first).toMatchObject({ login: { credentials: { username: 'ecr-login@registry.example.com' } } });
  expect(calls).toBe(1);
});

test("reports a helper's error only when no other credentials are left", async () => {
  const failing = { helper: 'broken', repositories: 'team' };
  await expect(newCluster([failing]).requestCredentials()).rejects.toThrow('no login');
  expect(await newCluster([failing, { credentials }]).requestCredentials()).toMatchObject({
    login: { credentials },
  });
});

test('a follower redirects to the leader', async () => {
  const { requestCredentials } = newCluster([], {}, following('10.0.0.1:2377'));
  await expect(requestCredentials()).rejects.toMatchObject({
    code: 'not_leader',
    details: { leaderAddr: '10.0.0.1:2377' },
  });
});

test('audits each use of credentials with the registry and node', async () => {
  const uses: unknown[] = [];
  await newCluster([{ credentials }], { audit: (use) => uses.push(use) }).requestCredentials();
  const target = { kind: 'registryLogin', id: 'l0', name: 'registry.example.com' };
  expect(uses).toEqual([{ target, sentTo: 'node n1 for registry.example.com' }]);
});

test('a node gets credentials for an image that its task mounts', async () => {
  const { requestCredentials, run } = newCluster([{ credentials }]);
  const container = { image: 'web', imageMounts: [{ image: IMAGE, target: '/a' }] };
  run((tx) => tx.patch('task', 't1', { spec: { container } }));
  expect(await requestCredentials()).toMatchObject({ login: { credentials } });
});

test('lists all credentials of a service, and fails only if a broken helper leaves none', async () => {
  const helped = { username: 'helped', password: 'pw' };
  const logins = [
    { helper: 'ecr-login' },
    { serviceId: 's1', credentials },
    { serviceId: 's2', credentials },
  ];
  const { service } = newCluster(logins, { getHelperCredentials: () => Promise.resolve(helped) });
  expect(await service.credentialsOf('s1', IMAGE)).toEqual([credentials, helped]);
  const broken = newCluster(logins).service;
  expect(await broken.credentialsOf('s1', IMAGE)).toEqual([credentials]);
  await expect(broken.credentialsOf('s3', IMAGE)).rejects.toThrow('no login');
});
