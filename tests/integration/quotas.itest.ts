import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, onTestFinished, test, vi } from 'vitest';

import { GitServer } from '@skep/controlplane/testing';
import { mustCall, type CommandResult } from '@skep/lab';
import type { ProjectQuota } from '@skep/model';

import { LabFixture } from './lab-fixture.ts';
import { listenInLab } from './lab-servers.ts';

/** Tests quotas on a manager and a worker. */
const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });

const WAIT = { timeout: 30_000, interval: 300 };
const hasCosign = spawnSync('cosign', ['version']).status === 0;

const api = (method: string, path: string, body?: object): Promise<unknown> =>
  mustCall(fixture.lab.host('h1').paths.apiSocket, { method, path: `/api/v1${path}`, body });
const setQuota = (quota: ProjectQuota): Promise<unknown> => api('PUT', '/projects/default/quota', { quota });
const create = (name: string, image: string, ...flags: string[]): Promise<CommandResult> =>
  fixture.docker(
    'h1',
    'service',
    'create',
    '--detach',
    '--no-resolve-image',
    '--name',
    name,
    ...flags,
    image,
    'sleep',
    '1000',
  );

function build(step: string, node = 'h2'): Promise<CommandResult> {
  const context = mkdtempSync(join(fixture.folder, 'context-'));
  writeFileSync(join(context, 'Dockerfile'), `FROM ${fixture.image}\nRUN ${step}\n`);
  return fixture.swarm('h1', 'build', '--node', node, '--tag', 'built:1', context);
}

const outputOf = ({ stdout, stderr }: CommandResult): string => stdout + stderr;

/** Pushes the sample image under a tag. Each manifest format has its own digest. */
async function push(tag: string, format: string): Promise<string> {
  const { folder } = fixture;
  const flags = [
    '--src-tls-verify=false',
    '--dest-tls-verify=false',
    `--format=${format}`,
    `--digestfile=${folder}/digest`,
  ];
  await fixture.client('skopeo', 'copy', ...flags, `docker://${fixture.image}`, `docker://${tag}`);
  return `${tag}@${readFileSync(join(folder, 'digest'), 'utf8')}`;
}

const imageOfTask = (service: string): Promise<string> =>
  fixture.dockerOk(
    'h1',
    'service',
    'ps',
    '--no-trunc',
    '--filter=desired-state=running',
    '--format={{.Image}}',
    service,
  );

test('concurrent Docker clients cannot exceed the quota, and their tasks get the default limit', async () => {
  await setQuota({ tasks: 2, defaultLimits: { memoryBytes: 2 ** 25 } });
  const names = ['a', 'b', 'c', 'd', 'e'];
  const results = await Promise.all(names.map((name) => create(name, fixture.image)));
  const created = names.filter((_name, index) => results[index]?.exitCode === 0);
  expect(created).toHaveLength(2);
  expect(results.map(outputOf).join()).toContain('the change exceeds the quota of project default (tasks)');
  await fixture.waitReplicas('h1', created[0]!, '1/1');
  const limit = 'cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; true';
  expect(await fixture.swarmOk('h1', 'exec', created[0]!, 'sh', '-c', limit)).toBe(String(2 ** 25));
  expect(outputOf(await fixture.swarm('h1', 'run', created[0]!, 'true'))).toContain('from 2 to 3');
  expect(await fixture.swarmOk('h1', 'project', 'quota', 'set', '--tasks', '1', 'default')).toMatch(
    /^tasks +2 +1$/m,
  );
  await vi.waitFor(
    async () => expect(JSON.stringify(await api('GET', '/findings'))).toContain('quota.exceeded'),
    WAIT,
  );
  await fixture.dockerOk('h1', 'service', 'rm', ...created);
});

test('"swarm why" names the node constraints of the project', async () => {
  await setQuota({ nodeConstraints: ['node.labels.pool==team'] });
  await create('placed', fixture.image);
  await vi.waitFor(async () => {
    expect(outputOf(await fixture.swarm('h1', 'why', 'placed'))).toContain(
      'only nodes with node.labels.pool==team',
    );
  }, WAIT);
  await fixture.dockerOk('h1', 'node', 'update', '--label-add', 'pool=team', 'h2');
  await fixture.waitReplicas('h1', 'placed', '1/1');
  await fixture.dockerOk('h1', 'service', 'rm', 'placed');
});

test('the node enforces the limits of a build, and the limit of concurrent builds covers all nodes', async () => {
  await setQuota({
    registries: ['local'],
    builds: { nanoCpus: 5e8, memoryBytes: 2 ** 25, concurrent: 1, timeoutMs: 60_000 },
  });
  const limited = await build('cat /sys/fs/cgroup/cpu.max /sys/fs/cgroup/cpu*/cpu.cfs_quota_us; true');
  expect(outputOf(limited)).toMatch(/^50000\b/m);
  expect(await create('built', 'built:1')).toMatchObject({ exitCode: 0 });
  expect(outputOf(await create('pulled', fixture.image))).toContain('allowed registries: local');
  expect(outputOf(await build('dd if=/dev/zero of=/dev/null bs=64M count=1'))).toContain(
    'non-zero code: 137',
  );

  await setQuota({ builds: { concurrent: 1, timeoutMs: 12_000 } });
  const slow = build('sleep 1000', 'h1');
  await vi.waitFor(
    async () => expect(JSON.stringify(await api('GET', '/builds'))).toContain('running'),
    WAIT,
  );
  for (const result of await Promise.all(['h1', 'h2'].map((node) => build('true', node)))) {
    expect(outputOf(result)).toContain('limit of concurrent builds (1)');
  }
  expect(outputOf(await slow)).toContain('timed out after 12s');
  await fixture.dockerOk('h1', 'service', 'rm', 'built');
});

test('Git sync builds and runs a pre_start step in a full project, and a commit beyond the quota changes nothing', async () => {
  const git = await new GitServer().start(await listenInLab(fixture.lab, fixture.report.client.ip));
  onTestFinished(() => git.stop());
  const team = (line: string): Promise<CommandResult> =>
    fixture.swarm('h1', '--project', 'team', ...line.split(' '));
  const composeOf = (replicas: number): Record<string, string> => ({
    'compose.yaml': `services:
  web: { build: ., image: 'shop:1', init: true, command: sleep 1000, pre_start: [{ command: cat /base }], deploy: { replicas: ${String(replicas)} } }`,
  });
  await api('POST', '/projects', { name: 'team' });
  const quota = {
    tasks: 2,
    memoryBytes: 2 ** 26,
    defaultLimits: { memoryBytes: 2 ** 25 },
    registries: ['local'],
  };
  await api('PUT', '/projects/team/quota', { quota });
  const context = mkdtempSync(join(fixture.folder, 'context-'));
  writeFileSync(join(context, 'Dockerfile'), `FROM ${fixture.image}\nRUN echo private > /base\n`);
  expect(outputOf(await team(`build --node h2 --tag base:1 ${context}`))).toContain('tagged team--base:1');
  git.commit({ ...composeOf(2), Dockerfile: 'FROM base:1\n' });
  expect(await team(`stack deploy --detach --git ${git.address()} --build-node h1 site`)).toMatchObject({
    exitCode: 0,
  });
  const services = async (): Promise<string> => JSON.stringify(await api('GET', '/services?project=team'));
  await vi.waitFor(async () => expect(await services()).toContain('"running":2'), {
    ...WAIT,
    timeout: 90_000,
  });
  expect(await services()).toMatch(/"image":"team--shop:1@sha256:.*"state":"succeeded"/);

  git.commit(composeOf(3));
  expect(outputOf(await team('stack git --sync site'))).toContain(
    'exceeds the quota of project team (tasks)',
  );
  expect(await services()).not.toContain('"replicas":3');
  await api('PUT', '/projects/team/quota', { quota: { ...quota, tasks: 3, memoryBytes: 2 ** 27 } });
  expect(await team('stack git --sync site')).toMatchObject({ exitCode: 0 });
  expect(await services()).toContain('"replicas":3');
  await api('DELETE', '/stacks/team--site');
}, 300_000);

test('the image watch updates a service of a full project', async () => {
  const tag = `${fixture.report.registry}/team/watched:1`;
  await setQuota({ tasks: 1, registries: [`${fixture.report.registry}/team`] });
  await push(tag, 'oci');
  expect(
    await create('watched', tag, '--label=skep.image.watch=1m', '--update-order=start-first'),
  ).toMatchObject({ exitCode: 0 });
  await fixture.waitReplicas('h1', 'watched', '1/1');
  const next = await push(tag, 'v2s2');
  await vi.waitFor(async () => expect(await imageOfTask('watched')).toBe(next), {
    timeout: 120_000,
    interval: 2000,
  });
  await fixture.dockerOk('h1', 'service', 'rm', 'watched');
}, 200_000);

test.runIf(hasCosign)('only a signed digest runs, also through a webhook', async () => {
  const { folder, report } = fixture;
  const cosign = async (...args: string[]): Promise<void> => {
    const result = await fixture.client(
      'env',
      `--chdir=${folder}`,
      `HOME=${folder}`,
      'COSIGN_PASSWORD=',
      'cosign',
      ...args,
    );
    expect(result).toMatchObject({ exitCode: 0 });
  };
  const sign = (image: string, ...flags: string[]): Promise<void> =>
    cosign(
      'sign',
      '--yes',
      '--key=cosign.key',
      '--allow-http-registry',
      '--use-signing-config=false',
      '--tlog-upload=false',
      ...flags,
      image,
    );
  const tag = `${report.registry}/team/signed:1`;
  await cosign('generate-key-pair');
  await setQuota({ signingKeys: [readFileSync(join(folder, 'cosign.pub'), 'utf8')] });
  const first = await push(tag, 'oci');
  expect(outputOf(await create('signed', tag))).toContain('has no signature');
  await sign(first);
  expect(await create('signed', tag)).toMatchObject({ exitCode: 0 });
  await fixture.waitReplicas('h1', 'signed', '1/1');

  const second = await push(tag, 'v2s2');
  expect(second).not.toBe(first);
  expect(await imageOfTask('signed')).toBe(first);
  const created = await fixture.swarmOk('h1', 'service', 'webhook', 'create', '--json', 'signed');
  const { url, secret } = JSON.parse(created) as { url: string; secret: string };
  writeFileSync(join(folder, 'ca.pem'), await fixture.swarmOk('h1', 'ca'));
  const curl = ['curl', '-s', '--cacert', join(folder, 'ca.pem'), '-H', `Authorization: Bearer ${secret}`];
  const redeploy = async (): Promise<string> => (await fixture.client(...curl, '-X', 'POST', url)).stdout;
  expect(await redeploy()).toContain('has no signature');
  await sign(second, '--new-bundle-format=false');
  expect(await redeploy()).toContain('"updated"');
  await vi.waitFor(async () => expect(await imageOfTask('signed')).toBe(second), WAIT);

  await vi.waitFor(
    async () => expect(JSON.stringify(await api('GET', '/services/signed'))).toContain('"priorGood"'),
    WAIT,
  );
  const quota = { signingKeys: [readFileSync(join(folder, 'cosign.pub'), 'utf8')] };
  await cosign('generate-key-pair', '--output-key-prefix=other');
  await setQuota({ signingKeys: [readFileSync(join(folder, 'other.pub'), 'utf8')] });
  const rollBack = (): Promise<CommandResult> =>
    fixture.docker('h1', 'service', 'rollback', '--detach', 'signed');
  expect(outputOf(await rollBack())).toMatch(/not signed with a key of the project.*a rollback is exempt/s);
  await setQuota(quota);
  expect(await rollBack()).toMatchObject({ exitCode: 0 });
});
