import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { MASKED_VALUE, type Client } from '@skep/contract';

import { ProjectFixture, sourceOf } from './project-fixture.ts';

const fixture = new ProjectFixture();
const view = () => fixture.cluster.store.view();
const names = ({ items }: { items: readonly { spec: { name: string } }[] }): string[] =>
  items.map(({ spec }) => spec.name);
const deploy = (client: Client, stack: string, source: string) =>
  client.call('deployStack', { params: { stack }, body: { source } });
const data = Buffer.from('value').toString('base64');

let adaHeaders: Record<string, string>;
/** A deployer in staging and a viewer in production, on a follower. */
const ada = (project?: string): Client =>
  fixture.follower.client({ ...adaHeaders, ...(project && { 'x-skep-project': project }) });

async function tokenClient(
  body: { role: string; project?: string; stack?: string },
  creator = fixture.root(),
): Promise<Client> {
  const { token } = await creator.call('createToken', {
    body: { name: `t${String(view().logIndex)}`, days: 1, ...body },
  });
  return fixture.follower.client({ authorization: `Bearer ${token}` });
}

beforeAll(async () => {
  await fixture.start(['staging', 'production']);
  await fixture
    .root()
    .call('patchCluster', { body: { maskSensitiveValues: true, deployerPermissions: ['host.paths'] } });
  await deploy(fixture.root(), 'shop', sourceOf('home', 7000));
  await deploy(fixture.root('staging'), 'shop', sourceOf('staging', 7001));
  await deploy(fixture.root('production'), 'shop', sourceOf('production', 7002));
  adaHeaders = await fixture.signIn('ada', 'none', ['developers']);
  await fixture.bind('production', 'ada', 'viewer');
  const params = { project: 'staging', kind: 'group', subject: 'developers' } as const;
  await fixture.root().call('putRoleBinding', { params, body: { role: 'deployer' } });
});

afterAll(() => fixture.stop());

describe('names', () => {
  test('the same stack exists in three projects, and a client that names none sees only the default one', async () => {
    expect(names(await fixture.root().call('listServices'))).toEqual(['shop_web']);
    expect(names(await fixture.root('staging').call('listServices'))).toEqual(['staging--shop_web']);
    expect(names(await fixture.root('*').call('listServices'))).toEqual([
      'production--shop_web',
      'shop_web',
      'staging--shop_web',
    ]);
  });

  test('a short name needs its project, and a qualified name or an ID selects it', async () => {
    const { id } = fixture.service('staging--shop_web');
    for (const [project, service] of [
      ['staging', 'shop_web'],
      [undefined, 'staging--shop_web'],
      ['production', id],
    ] as const) {
      expect((await ada(project).call('getService', { params: { service } })).id).toBe(id);
    }
    await expect(ada().call('listServices')).rejects.toThrow(
      'ada has no role in project default; select one of your projects',
    );
    const query = { name: ['=shop_web'], label: ['com.docker.stack.namespace=shop'], stack: 'shop' };
    expect(names(await ada('staging').call('listServices', { query }))).toEqual(['staging--shop_web']);
  });

  test('explicit and external names of a Compose file stay in the project, also in a redeploy and a rollback', async () => {
    await ada('staging').call('createSecret', { body: { name: 'token', data } });
    await fixture.root().call('createSecret', { body: { name: 'token', data } });
    const source = (tag: string, content: string) => `services:
  app: {image: "app:${tag}", secrets: [token, key], networks: [back], volumes: ["files:/files"], deploy: {labels: {skep.after: shop_web}}}
secrets: {token: {external: true}, key: {name: key, content: "${content}"}}
networks: {back: {name: back}}
volumes: {files: {name: files}}
`;
    await deploy(ada('staging'), 'named', source('1', 'a'));
    const again = await deploy(ada('staging'), 'named', source('1', '<unchanged>'));
    expect(again.plan.actions.filter(({ op }) => op !== 'keep')).toEqual([]);
    await deploy(ada('staging'), 'named', source('2', 'b'));
    await ada('staging').call('deployStack', { params: { stack: 'named' }, body: { revision: 1 } });
    const { labels, task } = fixture.service('staging--named_app').spec;
    expect(task.container.image).toBe('app:1');
    expect(task.container.secrets?.map(({ secretName }) => secretName)).toEqual([
      'staging--token',
      'staging--key',
    ]);
    expect(task.container.mounts?.[0]?.source).toBe('staging--files');
    expect(view().get('network', task.networks![0]!.target)?.spec.name).toBe('staging--back');
    expect(labels?.['skep.after']).toBe('staging--shop_web:started');
  });

  test.each([
    ['staging', 'production--x', 'has the prefix of another project'],
    ['staging', 'x'.repeat(60), 'has more than 63 characters with the prefix of its project'],
  ])('%s cannot create %s', async (project, name, message) => {
    const client = await tokenClient({ role: 'deployer', project });
    await expect(client.call('createNetwork', { body: { name } })).rejects.toThrow(message);
  });

  test.each([
    [
      'a volume',
      { container: { image: 'a', mounts: [{ type: 'volume', source: 'Staging--shop_data', target: '/d' }] } },
      {},
    ],
    [
      'a volume by a template',
      {
        container: {
          image: 'a',
          mounts: [{ type: 'volume', source: '{{.Service.Labels.v}}', target: '/d' }],
        },
      },
      {},
    ],
    ['a built image', { container: { image: 'staging--shop_web:1' } }, {}],
    [
      'a network namespace',
      { container: { image: 'a' }, networks: [{ target: 'service:staging--shop_web' }] },
      {},
    ],
    ['a stack', { container: { image: 'a' } }, { 'com.docker.stack.namespace': 'staging--shop' }],
    ['a dependency', { container: { image: 'a' } }, { 'skep.after': 'staging--shop_web' }],
    [
      'a path of a host',
      { container: { image: 'a' } },
      { 'skep.domain': 'staging.example.com/admin', 'skep.domain.port': '80' },
    ],
  ] as const)('not even root gives a service %s of another project', async (_what, task, labels) => {
    const body = { name: 'intruder', labels, task, mode: { type: 'replicated', replicas: 1 } };
    await expect(fixture.root().call('createService', { body: body as never })).rejects.toThrow(
      /outside project default|another project/,
    );
  });
});

describe('roles', () => {
  test('apply per project, and so does masking', async () => {
    const params = { service: 'shop_web' };
    const envIn = async (project: string) =>
      (await ada(project).call('getService', { params })).spec.task.container.env;
    expect([await envIn('staging'), await envIn('production')]).toEqual([
      ['VALUE=staging-value'],
      [`VALUE=${MASKED_VALUE}`],
    ]);
    expect(JSON.stringify(await ada('*').call('listServices'))).not.toContain('production-value');
    await ada('staging').call('restartService', { params });
    await expect(ada('production').call('restartService', { params })).rejects.toThrow(
      'ada lacks the permission service.operate in project production',
    );
    await expect(
      ada('staging').call('patchNode', { params: { node: 'one' }, body: { availability: 'drain' } }),
    ).rejects.toThrow('has roles only in projects');
    expect((await ada().call('listProjects')).items.map(({ name, role }) => [name, role])).toEqual([
      ['production', 'viewer'],
      ['staging', 'deployer'],
    ]);
  });

  test('never include the host permissions of deployers', async () => {
    const source = 'services: {a: {image: a, volumes: ["/etc:/host"]}}';
    await deploy(await tokenClient({ role: 'deployer' }), 'mounts', source);
    for (const project of ['staging', 'default']) {
      await expect(deploy(await tokenClient({ role: 'admin', project }), 'host', source)).rejects.toThrow(
        'requires the permission host.paths',
      );
    }
  });

  test('a custom role has its permissions, and cannot be removed while it is in use', async () => {
    const params = { role: 'release' };
    await fixture.root().call('putProjectRole', { params, body: { permissions: ['service.operate'] } });
    const client = await tokenClient({ role: 'release', project: 'production' });
    await client.call('restartService', { params: { service: 'shop_web' } });
    await expect(client.call('getLogs', { query: { service: ['shop_web'] } })).rejects.toThrow(
      'lacks the permission task.logs',
    );
    await expect(fixture.root().call('removeProjectRole', { params })).rejects.toThrow(
      'has the role release',
    );
  });

  test('a token has at most the current role of its owner, and a CLI login has all of them', async () => {
    await expect(tokenClient({ role: 'deployer', project: 'production' }, ada())).rejects.toThrow(
      'ada cannot create a token with the role deployer in project production',
    );
    await expect(tokenClient({ role: 'viewer' }, ada())).rejects.toThrow('specify the project of the token');
    const login = await ada().call('createToken', {
      body: { name: 'cli on laptop', role: (await ada().call('getMe')).role, days: 1 },
    });
    const cli = fixture.follower.client({ authorization: `Bearer ${login.token}` });
    await cli.call('restartService', { params: { service: 'staging--shop_web' } });
    const client = await tokenClient({ role: 'viewer', project: 'production' }, ada());
    expect(names(await client.call('listServices'))).toEqual(['production--shop_web']);
    await fixture
      .root()
      .call('removeRoleBinding', { params: { project: 'production', kind: 'user', subject: 'ada' } });
    await expect(client.call('listServices')).rejects.toThrow('has no role');
    await fixture.bind('production', 'ada', 'viewer');
  });

  test('a stream reports whether it omits other projects', async () => {
    const isFiltered = async (query: string, role: 'viewer' | 'admin') => {
      const { leader } = fixture;
      const socket = await leader.socket(`/stream${query}`, await leader.bearer(role), 'console.v1').open();
      socket.send({ t: 'hello', v: 1, topics: [] });
      return (await socket.frame('welcome'))['isFiltered'];
    };
    expect(await isFiltered('?project=*', 'viewer')).toBe(true);
    expect(await isFiltered('', 'admin')).toBe(true);
    expect(await isFiltered('?project=*', 'admin')).toBe(false);
  });

  test('a stream closes when its binding is removed', async () => {
    const socket = await fixture.follower
      .socket('/stream?project=production', adaHeaders, 'console.v1')
      .open();
    socket.send({ t: 'hello', v: 1, topics: ['services'] });
    expect(JSON.stringify(await socket.frame('snap'))).toContain('production--shop_web');
    await fixture
      .root()
      .call('removeRoleBinding', { params: { project: 'production', kind: 'user', subject: 'ada' } });
    await until('the socket is closed', () => socket.closeCode === 4403);
    await fixture.bind('production', 'ada', 'viewer');
  });
});

test('a token for one stack deploys it, and adds nothing from outside of it', async () => {
  const ci = await tokenClient({ role: 'deployer', project: 'staging', stack: 'blog' });
  const source = (tag: number, use = '') => `services: {web: {image: "blog:${String(tag)}", ${use}`;
  const secret = 'secrets: [x]}}\nsecrets: {x: {external: true, name: shop_pw}}';
  await deploy(ci, 'blog', source(1, '}}'));
  await expect(deploy(ci, 'shop', source(1, '}}'))).rejects.toThrow('not found');
  await expect(ci.call('createSecret', { body: { name: 'blog_x', data } })).rejects.toThrow(
    'is limited to deploying stack staging--blog',
  );
  await expect(deploy(ci, 'blog', source(2, secret))).rejects.toThrow(
    'cannot add secret staging--shop_pw to it',
  );
  await expect(
    deploy(ci, 'blog', source(2, 'volumes: ["x:/x"]}}\nvolumes: {x: {name: shop_data}}')),
  ).rejects.toThrow('cannot add volume staging--shop_data');
  await deploy(ada('staging'), 'blog', source(2, secret));
  await deploy(ci, 'blog', source(3, secret));
  expect(names(await ci.call('listServices'))).toEqual(['staging--blog_web']);
});

test('a token for one stack sees nothing of a stack whose name starts like its own', async () => {
  const root = fixture.root('production');
  const source = 'services: {api: {image: a}}';
  const stacks = ['web', 'web_api', 'web_2'];
  for (const stack of stacks) {
    await deploy(root, stack, source);
  }
  const targets = [
    ...stacks.map((name) => ({ kind: 'stack', name })),
    ...stacks.map((name) => ({ kind: 'service', name: `${name}_api` })),
    ...stacks.map((name) => ({ kind: 'volume', name: `${name}_data` })),
  ];
  fixture.cluster.commit((tx) => {
    for (const { kind, name } of targets) {
      const target = { kind, name: `production--${name}` };
      tx.record({
        type: 'event',
        action: 'planted',
        atMs: tx.nowMs,
        severity: 'info',
        message: '',
        target,
        project: 'production',
      });
    }
  });
  const ci = await tokenClient({ role: 'deployer', project: 'production', stack: 'web' });
  const { items } = await ci.call('listEvents', { query: { action: ['planted'] } });
  expect(items.map(({ target }) => `${target.kind} ${target.name ?? ''}`)).toEqual([
    'volume production--web_data',
    'service production--web_api',
    'stack production--web',
  ]);
  await expect(deploy(ci, 'web_3', source)).rejects.toThrow('not found');
  for (const stack of stacks) {
    await root.call('removeStack', { params: { stack } });
  }
});

test('a shared secret can be used but not changed, survives a rotation, and stays shared while it is in use', async () => {
  const share = (projects: string[], expected?: string[]) =>
    fixture.root().call('putShare', {
      params: { project: 'default', kind: 'secret', name: 'license' },
      body: { projects, expected },
    });
  const source = 'services: {a: {image: a, secrets: [license]}}\nsecrets: {license: {external: true}}';
  await fixture.root().call('createSecret', { body: { name: 'license', data } });
  await expect(deploy(ada('staging'), 'user', source)).rejects.toThrow('staging--license');
  await share(['staging'], []);
  await expect(share(['production'], [])).rejects.toMatchObject({ code: 'version_conflict' });
  await deploy(ada('staging'), 'user', source);
  const params = { secret: 'license' };
  await expect(ada('staging').call('patchSecret', { params, body: { labels: { a: 'b' } } })).rejects.toThrow(
    'outside project staging',
  );
  await fixture
    .root()
    .call('rotateSecret', { params, body: { data: Buffer.from('next').toString('base64') } });
  await ada('staging').call('scaleService', { params: { service: 'user_a' }, body: { replicas: 2 } });
  await expect(share([])).rejects.toThrow('a service of project staging uses secret license');
  await ada('staging').call('removeStack', { params: { stack: 'user' } });
  await share([]);
  await expect(ada('staging').call('getSecret', { params })).rejects.toThrow('not found');
});

test('events and audit entries have the project of their object', () => {
  const records = fixture.cluster.first.historyAfter(0, 10_000).map(({ record }) => record);
  const deploys = records.flatMap((record) =>
    record.type === 'audit' && record.action === 'stack.deploy' ? [record] : [],
  );
  expect(deploys.slice(0, 3).map(({ target, project }) => [target.name, project])).toEqual([
    ['shop', undefined],
    ['staging--shop', 'staging'],
    ['production--shop', 'production'],
  ]);
});

test('the removal of a project revokes its tokens', async () => {
  await fixture.root().call('createProject', { body: { name: 'short' } });
  const client = await tokenClient({ role: 'deployer', project: 'short' });
  await fixture.root().call('removeProject', { params: { project: 'short' } });
  await fixture.root().call('createProject', { body: { name: 'short' } });
  await expect(client.call('listServices')).rejects.toThrow('invalid API token');
});

test('doctor reports that host permissions reach every project', async () => {
  const codes = async () => (await fixture.root().call('listFindings')).items.map(({ code }) => code);
  expect(await codes()).toContain('setting.projectHostAccess');
  await fixture.root().call('patchCluster', { body: { deployerPermissions: [] } });
  expect(await codes()).not.toContain('setting.projectHostAccess');
});

test('a route can name its secret and the service that it takes over by their short names', async () => {
  const source = `services:
  web:
    image: a
    secrets: [{source: users, target: other}]
    deploy: {labels: {skep.domain: staging.example.com, skep.domain.port: "80", skep.domain.basic-auth: next_users, skep.takeover: shop}}
secrets: {users: {content: "ada:a long password"}}
`;
  const { blockers } = await ada('staging').call('planStack', {
    params: { stack: 'next' },
    body: { source },
  });
  expect(blockers).toEqual([]);
});
