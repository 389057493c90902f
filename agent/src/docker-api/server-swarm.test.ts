import { FrameDecoder } from '@skep/docker-api';
import { SwarmError } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { Harness } from './testing/harness.ts';

let harness: Harness;

beforeEach(async () => {
  harness = await Harness.start();
});

afterEach(async () => {
  await harness.stop();
});

const NOT_A_MANAGER =
  'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.';

const SPEC = {
  Name: 'web',
  TaskTemplate: { ContainerSpec: { Image: 'nginx' } },
  Mode: { Replicated: { Replicas: 2 } },
};

async function createService(body: object = SPEC): Promise<string> {
  const response = await harness.call('POST', '/services/create', { body });
  expect(response.status).toBe(201);
  return String(response.json.ID);
}

describe('outside a swarm', () => {
  test.each([
    ['GET', '/swarm'],
    ['GET', '/nodes'],
    ['GET', '/services'],
    ['GET', '/services/x'],
    ['GET', '/services/x/logs?stdout=1'],
    ['GET', '/tasks'],
    ['GET', '/secrets'],
    ['GET', '/configs'],
    ['GET', '/swarm/unlockkey'],
  ])('%s %s', async (method, path) => {
    const response = await harness.call(method, path);
    expect([response.status, response.json.message]).toEqual([503, NOT_A_MANAGER]);
  });

  test('the host network is not in the swarm scope', async () => {
    expect((await harness.call('GET', '/networks/host?scope=swarm')).status).toBe(404);
  });

  test('rejects leave', async () => {
    const response = await harness.call('POST', '/swarm/leave');
    expect([response.status, response.json.message]).toEqual([503, 'This node is not part of a swarm']);
  });

  test('join requires an address and a token', async () => {
    const noAddress = await harness.call('POST', '/swarm/join', { body: { JoinToken: 'SWMTKN-1-x' } });
    expect([noAddress.status, noAddress.json.message]).toEqual([
      400,
      'at least 1 RemoteAddr is required to join',
    ]);
    const noToken = await harness.call('POST', '/swarm/join', { body: { RemoteAddrs: ['h:2377'] } });
    expect(noToken.status).toBe(400);
  });

  test('a worker rejects cluster requests', async () => {
    await harness.node.join({ remoteAddrs: ['h:2377'], joinToken: 'SWMTKN-1-x' });
    const response = await harness.call('GET', '/services');
    expect(response.status).toBe(503);
    expect(response.json.message).toMatch(/Worker nodes can't be used to view or modify cluster state/);
    expect((await harness.call('GET', '/_ping')).headers['swarm']).toBe('active/worker');
    expect((await harness.call('GET', '/networks')).status).toBe(200);
  });
});

describe('membership', () => {
  test('init returns the node ID and applies its settings', async () => {
    const response = await harness.call('POST', '/swarm/init', {
      body: {
        ListenAddr: '0.0.0.0:2377',
        AdvertiseAddr: '10.0.0.1',
        ForceNewCluster: false,
        Spec: { Labels: null, Orchestration: { TaskHistoryRetentionLimit: 2 }, Raft: {}, CAConfig: {} },
        AutoLockManagers: false,
        Availability: 'active',
        DefaultAddrPool: ['10.20.0.0/16'],
        SubnetSize: 26,
      },
    });
    expect([response.status, response.json]).toEqual([200, 'h1']);
    expect(harness.node.lastInit).toEqual({
      advertiseAddr: '10.0.0.1',
      availability: 'active',
      addressPools: ['10.20.0.0/16'],
      subnetPrefixLength: 26,
    });
    expect((await harness.swarm.call('getCluster')).spec.orchestration.taskHistoryRetentionLimit).toBe(2);
    expect((await harness.call('GET', '/_ping')).headers['swarm']).toBe('active/manager');
  });

  test.each([
    ['as the docker CLI sends it', { DefaultAddrPool: [], SubnetSize: 0, DataPathPort: 0, DataPathAddr: '' }],
    ['with nulls', { DefaultAddrPool: null, SubnetSize: null, Spec: null, Availability: null }],
    ['with nothing', {}],
  ])('init %s uses the defaults', async (_, body) => {
    const response = await harness.call('POST', '/swarm/init', { body: { ListenAddr: '', ...body } });
    expect(response.status).toBe(200);
    expect(harness.node.lastInit).toEqual({});
  });

  test('init rejects an external CA without its root before it creates the swarm', async () => {
    const ExternalCAs = [{ Protocol: 'cfssl', URL: 'https://ca.example' }];
    const response = await harness.call('POST', '/swarm/init', {
      body: { Spec: { CAConfig: { ExternalCAs } } },
    });
    expect([response.status, response.json.message]).toEqual([
      400,
      expect.stringContaining('add cacert=FILE'),
    ]);
    expect(harness.node.lastInit).toBeUndefined();
  });

  test('rejects a second init with Docker’s message and status', async () => {
    await harness.makeManager();
    const response = await harness.call('POST', '/swarm/init', { body: {} });
    expect(response.status).toBe(503);
    expect(response.json.message).toMatch(/^This node is already part of a swarm\./);
  });

  test('returns the join tokens and rotates one', async () => {
    await harness.makeManager();
    const { json } = await harness.call('GET', '/swarm');
    expect(json.JoinTokens).toEqual({ Worker: 'SWMTKN-1-worker', Manager: 'SWMTKN-1-manager' });
    const path = `/swarm/update?version=${String(json.Version.Index)}&rotateWorkerToken=true`;
    expect((await harness.call('POST', path, { body: json.Spec })).status).toBe(200);
    expect((await harness.call('GET', '/swarm')).json.JoinTokens.Worker).toBe('SWMTKN-1-rotated');
    expect((await harness.call('POST', '/swarm/update?version=1', { body: json.Spec })).json.message).toBe(
      'update out of sequence',
    );
  });

  test('an update replaces the labels', async () => {
    await harness.call('POST', '/swarm/init', { body: { Spec: { Labels: { a: '1', b: '2' } } } });
    for (const Labels of [{ b: '3' }, {}]) {
      const { json } = await harness.call('GET', '/swarm');
      await harness.call('POST', `/swarm/update?version=${String(json.Version.Index)}`, {
        body: { ...json.Spec, Labels },
      });
      expect((await harness.call('GET', '/swarm')).json.Spec.Labels).toEqual(Labels);
    }
  });

  test('the ForceRotate counter of init is returned, and only a change of it rotates the CA', async () => {
    await harness.call('POST', '/swarm/init', { body: { Spec: { CAConfig: { ForceRotate: 6 } } } });
    const { json } = await harness.call('GET', '/swarm');
    expect(json.Spec.CAConfig.ForceRotate).toBe(6);
    const call = vi.spyOn(harness.swarm, 'call');
    const rotations = () => call.mock.calls.filter(([operation]) => operation === 'rotateCa');
    const path = `/swarm/update?version=${String(json.Version.Index)}`;
    expect((await harness.call('POST', path, { body: json.Spec })).status).toBe(200);
    expect(rotations()).toEqual([]);
    expect((await harness.call('POST', path, { body: { CAConfig: { ForceRotate: 7 } } })).status).toBe(200);
    expect(rotations()).toEqual([['rotateCa', { body: {} }]]);
    expect((await harness.call('GET', '/swarm')).json.Spec.CAConfig.ForceRotate).toBe(7);
  });

  test('info lists each insecure registry once, and shows only runc as the runc version', async () => {
    const insecureRegistries = ['127.0.0.0/8', '10.1.0.0/16', 'registry.lan:5000'];
    const host = { ...(await harness.engine.info()), insecureRegistries };
    vi.spyOn(harness.engine, 'info').mockResolvedValue(host);
    const { RegistryConfig, RuncCommit } = (await harness.call('GET', '/info')).json;
    expect(RegistryConfig.InsecureRegistryCIDRs).toEqual(['::1/128', '127.0.0.0/8', '10.1.0.0/16']);
    expect(Object.keys(RegistryConfig.IndexConfigs)).toEqual(['docker.io', 'registry.lan:5000']);
    expect(RuncCommit.ID).toBe('');
  });

  test('a seccomp profile is stored as JSON and returned in base64', async () => {
    await harness.makeManager();
    const profile = '{"defaultAction":"SCMP_ACT_ALLOW"}';
    const Privileges = { Seccomp: { Mode: 'custom', Profile: btoa(profile) } };
    const id = await createService({
      ...SPEC,
      TaskTemplate: { ContainerSpec: { Image: 'nginx', Privileges } },
    });
    expect(
      harness.swarm.cluster.view.get('service', id)?.spec.task.container.privileges?.seccomp?.profile,
    ).toBe(profile);
    const { json } = await harness.call('GET', '/services/web');
    expect(json.Spec.TaskTemplate.ContainerSpec.Privileges).toMatchObject(Privileges);
  });

  test('info includes the swarm state that stack deploy needs', async () => {
    await harness.makeManager();
    expect((await harness.call('GET', '/info')).json.Swarm).toMatchObject({
      LocalNodeState: 'active',
      ControlAvailable: true,
      Nodes: 1,
      Managers: 1,
      Cluster: { SubnetSize: 24 },
    });
    harness.swarm.failure = new SwarmError('unavailable', 'no quorum');
    const { status, json } = await harness.call('GET', '/info');
    expect([status, json.Swarm.Error]).toEqual([200, 'no quorum']);
  });
});

describe('services', () => {
  beforeEach(async () => {
    await harness.makeManager();
  });

  test('creates, inspects and lists a service, with its status on request', async () => {
    const id = await createService();
    const inspected = await harness.call('GET', '/services/web');
    expect(inspected.json).toMatchObject({ ID: id, Spec: { Mode: { Replicated: { Replicas: 2 } } } });
    expect(inspected.json).not.toHaveProperty('ServiceStatus');
    expect((await harness.call('GET', '/services')).json[0]).not.toHaveProperty('ServiceStatus');
    expect((await harness.call('GET', '/services?status=true')).json[0].ServiceStatus).toEqual({
      RunningTasks: 2,
      DesiredTasks: 2,
      CompletedTasks: 0,
    });
    const filled = await harness.call('GET', '/services/web?insertDefaults=true');
    expect(filled.json.Spec.UpdateConfig.Parallelism).toBe(1);
  });

  test('pushes list filters down to the managers', async () => {
    await createService();
    const call = vi.spyOn(harness.swarm, 'call');
    const list = async (filters: object): Promise<unknown> => {
      call.mockClear();
      await harness.call('GET', `/services?filters=${encodeURIComponent(JSON.stringify(filters))}`);
      return call.mock.calls[0]?.[1];
    };
    const stack = 'com.docker.stack.namespace=shop';
    expect(await list({ label: { [stack]: true }, mode: ['global'] })).toEqual({
      query: { label: [stack] },
    });
    expect(await list({ name: ['web', 'api'], id: ['x'] })).toEqual({
      query: { name: ['web', 'api'], id: ['x'] },
      headers: { 'x-skep-project': '*' },
    });
    const many = Array.from({ length: 200 }, (_, index) => `service-${String(index)}`);
    expect(await list({ name: many })).toEqual({ query: {} });
  });

  test('rejects a duplicate name', async () => {
    await createService();
    const response = await harness.call('POST', '/services/create', { body: SPEC });
    expect([response.status, response.json.message]).toEqual([
      409,
      'name conflicts with an existing object: service web already exists',
    ]);
  });

  test('names the ingress network that conflicts with a second one', async () => {
    const body = { Name: 'second', Driver: 'overlay', Ingress: true };
    const { status, json } = await harness.call('POST', '/networks/create', { body });
    expect([status, json.message]).toEqual([409, 'ingress network (ingress) is already present']);
  });

  test('generates a name if none is given', async () => {
    const id = await createService({ ...SPEC, Name: '' });
    const { json } = await harness.call('GET', `/services/${id}`);
    expect(json.Spec.Name).toMatch(/^[a-z]+_[a-z]+\d+$/);
  });

  test('an update requires the current version', async () => {
    const id = await createService();
    const { json } = await harness.call('GET', `/services/${id}`);
    const version = String(json.Version.Index);
    const body = { ...json.Spec, Mode: { Replicated: { Replicas: 5 } } };
    const path = `/services/${id}/update?version=`;
    expect((await harness.call('POST', path + version, { body })).json).toEqual({ Warnings: null });
    const stale = await harness.call('POST', path + version, { body });
    expect([stale.status, stale.json.message]).toEqual([500, 'update out of sequence']);
    const bad = await harness.call('POST', `${path}latest`, { body });
    expect(bad.status).toBe(400);
    const after = (await harness.call('GET', `/services/${id}`)).json;
    expect(after.PreviousSpec.Mode.Replicated.Replicas).toBe(2);
    const back = await harness.call('POST', `${path}${String(after.Version.Index)}&rollback=previous`, {
      body,
    });
    expect(back.status).toBe(200);
    expect((await harness.call('GET', `/services/${id}`)).json.Spec.Mode.Replicated.Replicas).toBe(2);
  });

  test('an update preserves fields that Docker’s JSON lacks', async () => {
    const id = await createService();
    const { spec } = harness.swarm.cluster.view.get('service', id) ?? {};
    const nonDockerFields = {
      domainname: 'example.org',
      hostAccess: { privileged: true, deviceRules: ['c 10:229 rwm'] },
      hooks: { preStop: [{ command: ['sync'] }] },
      tuning: { cpuShares: 512 },
    };
    const container = { image: 'busybox', ...nonDockerFields, tuning: { cpuShares: 512, oomScoreAdj: 500 } };
    await harness.swarm.call('putService', {
      params: { service: id },
      body: { ...spec, task: { ...spec?.task, container } } as ServiceSpec,
    });
    const containerNow = (): object | undefined =>
      harness.swarm.cluster.view.get('service', id)?.spec.task.container;
    const update = async (change: object): Promise<void> => {
      const { json } = await harness.call('GET', `/services/${id}`);
      const ContainerSpec = { ...json.Spec.TaskTemplate.ContainerSpec, ...change };
      const body = { ...json.Spec, TaskTemplate: { ...json.Spec.TaskTemplate, ContainerSpec } };
      const path = `/services/${id}/update?version=${String(json.Version.Index)}`;
      expect((await harness.call('POST', path, { body })).status).toBe(200);
    };
    await update({ Image: 'busybox:2' });
    expect(containerNow()).toMatchObject({ ...container, image: 'busybox:2' });
    await update({ OomScoreAdj: 0 });
    expect(containerNow()).toMatchObject(nonDockerFields);
    expect(containerNow()).toHaveProperty('tuning', { cpuShares: 512 });
  });

  test('an update preserves the host IPs of published ports', async () => {
    const port = { protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' } as const;
    const ports = [{ ...port, hostIp: '127.0.0.1' }];
    const id = await createService();
    const service = harness.swarm.cluster.view.get('service', id)!;
    await harness.swarm.call('putService', {
      params: { service: id },
      body: { ...service.spec, endpoint: { ports } },
    });
    const { json } = await harness.call('GET', `/services/${id}`);
    const body = { ...json.Spec, Labels: { changed: 'yes' } };
    await harness.call('POST', `/services/${id}/update?version=${String(json.Version.Index)}`, { body });
    expect(harness.swarm.cluster.view.get('service', id)?.spec).toMatchObject({
      labels: { changed: 'yes' },
      endpoint: { ports },
    });
  });

  test('resolves network names to IDs, and rejects local and unknown networks', async () => {
    const network = await harness.call('POST', '/networks/create', {
      body: { Name: 'front', Driver: 'overlay', Attachable: true },
    });
    const withNetwork = (Target: string): object => ({
      ...SPEC,
      TaskTemplate: { ...SPEC.TaskTemplate, Networks: [{ Target }] },
    });
    const id = await createService(withNetwork('front'));
    const { json } = await harness.call('GET', `/services/${id}`);
    expect(json.Spec.TaskTemplate.Networks).toEqual([{ Target: network.json.Id }]);
    const unknown = await harness.call('POST', '/services/create', { body: withNetwork('nope') });
    expect([unknown.status, unknown.json.message]).toEqual([404, 'network nope not found']);
    await harness.call('POST', '/networks/create', { body: { Name: 'mine', Driver: 'bridge' } });
    const local = await harness.call('POST', '/services/create', { body: withNetwork('mine') });
    expect(local.status).toBe(403);
    expect(local.json.message).toMatch(/^The network mine cannot be used with services/);
    const task = (await harness.call('GET', '/tasks')).json[0];
    expect(task.NetworksAttachments[0].Network.Spec.Name).toBe('front');
  });

  test.each(['host', 'bridge'])(
    'finds the network %s in the swarm scope, as the docker CLI requires',
    async (name) => {
      const network = await harness.call('GET', `/networks/${name}?scope=swarm`);
      expect(network.json).toMatchObject({ Name: name, Scope: 'swarm' });
      const Networks = [{ Target: network.json.Id }];
      const id = await createService({ ...SPEC, TaskTemplate: { ...SPEC.TaskTemplate, Networks } });
      expect((await harness.call('GET', `/services/${id}`)).json.Spec.TaskTemplate.Networks).toEqual(
        Networks,
      );
      expect((await harness.call('GET', `/networks/${name}`)).json.Scope).toBe('local');
    },
  );

  test('forwards registry credentials to the managers and never returns them', async () => {
    const call = vi.spyOn(harness.swarm, 'call');
    const auth = Buffer.from('{"username":"u","password":"hunter2"}').toString('base64url');
    const created = await harness.call('POST', '/services/create', {
      body: SPEC,
      headers: { 'x-registry-auth': auth },
    });
    expect(created.json.Warnings).toBeUndefined();
    expect(call.mock.calls.find(([name]) => name === 'createService')?.[1]).toHaveProperty(
      'body.registryLogin',
      {
        username: 'u',
        password: 'hunter2',
      },
    );
    const inspected = await harness.call('GET', `/services/${String(created.json.ID)}`);
    expect(created.text + inspected.text).not.toContain('hunter2');
  });

  test('returns Docker’s message when there is no leader', async () => {
    harness.swarm.failure = new SwarmError('unavailable', 'no quorum');
    const response = await harness.call('GET', '/services');
    expect(response.status).toBe(503);
    expect(response.json.message).toMatch(/^The swarm does not have a leader\./);
  });

  test('names the fields that a manager rejects', async () => {
    harness.swarm.failure = new SwarmError('invalid_argument', 'the request is invalid', {
      fields: [{ path: 'task.container.image', code: 'x', message: 'image must be provided' }],
    });
    const response = await harness.call('POST', '/services/create', { body: SPEC });
    expect([response.status, response.json.message]).toEqual([
      400,
      'the request is invalid: task.container.image: image must be provided',
    ]);
  });

  test('logs are multiplexed and include details and timestamps', async () => {
    const id = await createService();
    const logs = vi.spyOn(harness.swarm, 'logs');
    harness.swarm.logLines = [
      {
        tsNs: '1700000000123456789',
        ...{ stream: 'stdout', text: 'hello', taskId: 't1', service: 'web', slot: 1, node: 'n1' },
      },
      {
        tsNs: '1700000000223456789',
        ...{ stream: 'stderr', text: 'oops', taskId: 't2', service: 'web', slot: 2, node: 'n2' },
      },
    ];
    const response = await harness.call(
      'GET',
      '/services/web/logs?stdout=1&stderr=1&timestamps=1&details=1&tail=5&since=1700000000',
    );
    expect(response.headers['content-type']).toBe('application/vnd.docker.multiplexed-stream');
    const frames = new FrameDecoder().push(response.bytes);
    expect(frames.map(({ stream, payload }) => [stream, Buffer.from(payload).toString()])).toEqual([
      [
        'stdout',
        `2023-11-14T22:13:20.123456789Z com.docker.swarm.node.id=n1,com.docker.swarm.service.id=${id},com.docker.swarm.task.id=t1 hello\n`,
      ],
      [
        'stderr',
        `2023-11-14T22:13:20.223456789Z com.docker.swarm.node.id=n2,com.docker.swarm.service.id=${id},com.docker.swarm.task.id=t2 oops\n`,
      ],
    ]);
    expect(logs.mock.lastCall?.[0]).toMatchObject({
      services: [id],
      tail: 5,
      sinceMs: 1_700_000_000_000,
      follow: false,
    });
    const bad = await harness.call('GET', '/services/web/logs?stdout=1&tail=-3');
    expect([bad.status, bad.json.message]).toEqual([400, 'tail value must be a positive integer or "all"']);
  });
});

describe('tasks, nodes, secrets and configs', () => {
  beforeEach(async () => {
    await harness.makeManager();
  });

  test('filters tasks by service, node and state', async () => {
    await createService();
    const count = async (filters: string): Promise<number> =>
      Number((await harness.call('GET', `/tasks?filters=${filters}`)).json.length);
    expect(await count('{"service":{"web":true}}')).toBe(2);
    expect(await count('{"service":["web"],"desired-state":["shutdown"]}')).toBe(0);
    expect(await count('{"node":["h1"]}')).toBe(2);
    const unknown = await harness.call('GET', '/tasks?filters={"service":["nope"]}');
    expect([unknown.status, unknown.json.message]).toEqual([404, 'service nope not found']);
    const state = await harness.call('GET', '/tasks?filters={"desired-state":["asleep"]}');
    expect([state.status, state.json.message]).toEqual([400, "Invalid desired-state filter: 'asleep'"]);
  });

  test('lists the stopped tasks of a stack only until their service is removed', async () => {
    const id = await createService();
    const { cluster } = harness.swarm;
    cluster.loops.stop();
    cluster.view.list('task').forEach((task, index) => {
      const status = { ...task.status, state: index === 0 ? 'failed' : 'running' } as const;
      cluster.run((tx) =>
        tx.patch('task', task.id, { status, labels: { 'com.docker.stack.namespace': 'shop' } }),
      );
    });
    const list = async (): Promise<unknown> =>
      (await harness.call('GET', '/tasks?filters={"label":["com.docker.stack.namespace=shop"]}')).json;
    expect(await list()).toHaveLength(2);
    cluster.run((tx) => tx.remove('service', id));
    expect(await list()).toMatchObject([{ Status: { State: 'running' } }]);
    expect((await harness.call('GET', '/tasks')).json).toHaveLength(2);
  });

  test('drains a node, given its current version', async () => {
    const [node] = (await harness.call('GET', '/nodes')).json;
    const path = `/nodes/${String(node.ID)}/update?version=${String(node.Version.Index)}`;
    const body = { ...node.Spec, Availability: 'drain' };
    expect((await harness.call('POST', path, { body })).status).toBe(200);
    expect((await harness.call('GET', '/nodes/h1')).json.Spec.Availability).toBe('drain');
    expect((await harness.call('POST', path, { body })).json.message).toBe('update out of sequence');
    const missing = await harness.call('GET', '/nodes/nope');
    expect([missing.status, missing.json.message]).toEqual([404, 'node nope not found']);
  });

  test('returns the data of a config but never that of a secret', async () => {
    const Data = Buffer.from('s3cr3t').toString('base64');
    for (const kind of ['secrets', 'configs']) {
      const body = { Name: 'x', Labels: null, Data };
      expect((await harness.call('POST', `/${kind}/create`, { body })).status).toBe(201);
    }
    const secret = await harness.call('GET', '/secrets/x');
    expect(secret.text).not.toContain(Data);
    expect((await harness.call('GET', '/configs/x')).json.Spec.Data).toBe(Data);
    const again = await harness.call('POST', '/secrets/create', { body: { Name: 'x', Data } });
    expect([again.status, again.json.message]).toEqual([
      409,
      'name conflicts with an existing object: secret x already exists',
    ]);
    const version = String(secret.json.Version.Index);
    const renamed = await harness.call('POST', `/secrets/x/update?version=${version}`, {
      body: { Name: 'y' },
    });
    expect([renamed.status, renamed.json.message]).toEqual([400, 'only updates to Labels are allowed']);
    const labelled = await harness.call('POST', `/secrets/x/update?version=${version}`, {
      body: { Name: 'x', Labels: { a: 'b' } },
    });
    expect(labelled.status).toBe(200);
    expect((await harness.call('GET', '/secrets?filters={"label":["a=b"]}')).json).toHaveLength(1);
    expect((await harness.call('DELETE', '/secrets/x')).status).toBe(204);
    const gone = await harness.call('GET', '/secrets/x');
    expect([gone.status, gone.json.message]).toEqual([404, 'secret x not found']);
  });

  test.each(['secrets', 'configs'])('rejects an update that changes the data of %s', async (kind) => {
    const base64 = (text: string): string => Buffer.from(text).toString('base64');
    await harness.call('POST', `/${kind}/create`, { body: { Name: 'x', Data: base64('one') } });
    const update = async (body: object): Promise<readonly [number, string | undefined]> => {
      const { json } = await harness.call('GET', `/${kind}/x`);
      const path = `/${kind}/x/update?version=${String(json.Version.Index)}`;
      const response = await harness.call('POST', path, { body: { Name: 'x', Labels: { a: 'b' }, ...body } });
      return [response.status, response.json?.message];
    };
    expect(await update({ Data: base64('two') })).toEqual([400, 'only updates to Labels are allowed']);
    expect((await harness.call('GET', `/${kind}/x`)).json.Spec.Labels).toEqual({});
    expect(await update({ Data: base64('one') })).toEqual([200, undefined]);
    expect(await update({})).toEqual([200, undefined]);
  });
});
