import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';

import { commandWords } from '@skep/kernel/testing';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import type { BuildView, ServiceView, StackGitView } from '@skep/contract';
import { GitServer } from '@skep/controlplane/testing';
import { mustCall, run, waitUntil, type CommandResult } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';
import { REGISTRY_PASSWORD, listenInLab, startPrivateRegistry } from './lab-servers.ts';
import { readCodeBlocks } from './manual-examples.ts';

/*
 * Builds through the REST API, from the lab's client with a deployer's token. The worker h2 is the default build node.
 * Every image name starts with the lab's registry, so that no node looks for one elsewhere.
 */

const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });
const { folder } = fixture;
const WAIT = { timeout: 30_000, interval: 100 };
/** An address that h1 gets while a build runs. */
const LATE_ADDRESS = '10.88.0.199';

const tokens = { ann: '', bob: '' };
let registry: ChildProcess | undefined;
let privateImage = '';
let webUrl = '';
const web = createServer((request, response) => {
  const target = new URL(request.url ?? '', 'http://web').searchParams.get('redirect');
  void (request.url === '/add-address' ? changeLateAddress('replace') : Promise.resolve()).then(() =>
    response
      .writeHead(target === null ? 200 : 302, target === null ? {} : { location: target })
      .end('from the web'),
  );
});

async function changeLateAddress(verb: 'replace' | 'del'): Promise<void> {
  await run(fixture.lab.host('h1').enter(['ip', 'address', verb, `${LATE_ADDRESS}/32`, 'dev', 'lo']));
}

const api = (method: string, path: string, body?: unknown): Promise<unknown> =>
  mustCall(fixture.lab.host('h1').paths.apiSocket, { method, path: `/api/v1${path}`, body });
const builds = async (): Promise<BuildView[]> =>
  ((await api('GET', '/builds')) as { items: BuildView[] }).items;
const nameOf = (name: string): string => `${fixture.report.registry}/ci/${name}`;
const addressOf = (host: string): string => fixture.lab.host(host).paths.address;

const argvOf = (user: keyof typeof tokens, line: string): string[] => [
  ...[SWARM_CLI, '--host', `https://${addressOf('h1')}:8377`, '--ca-file', join(folder, 'ca.pem')],
  ...['--token', tokens[user], ...commandWords([line])],
];
const swarmAs = (user: keyof typeof tokens, line: string): Promise<CommandResult> =>
  fixture.client(...argvOf(user, line));

async function swarmOk(line: string): Promise<string> {
  const { exitCode, stdout, stderr } = await swarmAs('ann', line);
  expect(exitCode, `${line}: ${stderr}${stdout}`).toBe(0);
  return `${stdout}${stderr}`;
}

function directoryWith(files: Readonly<Record<string, string | Buffer>>): string {
  const directory = mkdtempSync(join(folder, 'context-'));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), content);
  }
  return directory;
}

/** Builds with curl, which starts faster than the CLI. Returns the response, with its last event or its problem. */
async function curlBuild(
  steps: string,
  {
    user = 'ann',
    options = {},
    query = '',
  }: { user?: keyof typeof tokens; options?: object; query?: string } = {},
): Promise<{ text: string; build?: BuildView; detail?: string }> {
  const context = directoryWith({ Dockerfile: `FROM ${fixture.image}\n${steps}\n` });
  const script = `{ echo "$1"; tar -cC "$2" .; } | curl -sN --cacert "$3" -H "Authorization: Bearer $4" -X POST -T - "$5"`;
  const url = `https://${addressOf('h1')}:8377/api/v1/builds${query}`;
  const args = [JSON.stringify(options), context, join(folder, 'ca.pem'), tokens[user], url];
  const { stdout: text } = await fixture.client('sh', '-c', script, 'sh', ...args);
  return { text, ...(JSON.parse(text.trim().split('\n').at(-1) ?? '') as object) };
}

async function runningBuild(): Promise<BuildView> {
  return vi.waitFor(async () => {
    const [build] = await builds();
    expect(build?.state).toBe('running');
    return build!;
  }, WAIT);
}

beforeAll(async () => {
  const host = fixture.report.registry.replace(/:\d+$/, ':5001');
  privateImage = `${host}/team/base:1`;
  registry = startPrivateRegistry(fixture.lab, host, folder);
  writeFileSync(join(folder, 'ca.pem'), await fixture.swarmOk('h1', 'ca'));
  for (const user of ['ann', 'bob'] as const) {
    const created = await api('POST', '/tokens', { name: `build-${user}`, role: 'deployer', days: 1 });
    tokens[user] = (created as { token: string }).token;
  }
  const listener = await listenInLab(fixture.lab, fixture.report.client.ip);
  webUrl = `http://${fixture.report.client.ip}:${String((listener.address() as AddressInfo).port)}`;
  web.listen(listener);
  const push = [
    ...[
      'skopeo',
      'copy',
      '--src-tls-verify=false',
      '--dest-tls-verify=false',
      '--dest-creds',
      `ada:${REGISTRY_PASSWORD}`,
    ],
    ...[`docker://${fixture.image}`, `docker://${privateImage}`],
  ];
  await waitUntil(
    'the registry accepts an image',
    async () => (await fixture.client(...push)).exitCode === 0,
    {
      timeoutMs: 30_000,
      everyMs: 200,
    },
  );
  await api('POST', '/registry-logins', {
    registry: host,
    credentials: { username: 'ada', password: REGISTRY_PASSWORD },
  });
}, 60_000);

afterAll(() => {
  registry?.kill('SIGKILL');
  web.close();
});

test('builds from a private base image with a secret and a named context, and audits it', async () => {
  const extra = directoryWith({ 'extra.txt': 'extra' });
  const context = directoryWith({
    Dockerfile: `FROM ${privateImage}
COPY --from=extra extra.txt /app/
COPY . /app/
RUN --mount=type=secret,id=key echo "key=$(cat /run/secrets/key)" $(ls /app) $(wc -c </app/large)`,
    '.dockerignore': 'ignored\nDockerfile',
    ignored: 'sesame',
    // Several flow control windows.
    large: randomBytes(5_000_000),
  });
  const flags = `--secret id=key,src=${context}/ignored --build-context extra=${extra}`;
  const output = await swarmOk(`build --tag ${nameOf('app:1')} ${flags} ${context}`);
  expect(output).toContain('key=sesame extra.txt large 5000000');
  const [build] = await builds();
  expect(build).toMatchObject({ state: 'complete', node: 'h2', requestedBy: 'token:build-ann' });
  expect(await swarmOk(`builds logs ${build!.id.slice(0, 8)}`)).toContain('key=sesame');
  await vi.waitFor(async () => {
    expect(await api('GET', '/audit?actor=token:build-ann')).toMatchObject({
      items: [
        { action: 'image.build', outcome: 'ok', target: { name: nameOf('app:1') } },
        { action: 'registryLogin.use' },
      ],
    });
  }, WAIT);
});

test('deploys a stack that it builds on one node to all nodes, and a failed build changes nothing', async () => {
  const project = directoryWith({
    'compose.yaml': `services:
  web: { image: '${nameOf('web')}', build: ./web, init: true, command: sleep 1000, deploy: { mode: global } }`,
    'web/Dockerfile': `FROM ${fixture.image}\nRUN echo 1 >/version`,
  });
  await swarmOk(`stack deploy --detach -c ${project}/compose.yaml shop`);
  await fixture.waitReplicas('h1', 'shop_web', '2/2');
  const before = await api('GET', '/stacks/shop/source');
  expect(JSON.stringify(before)).toContain(`${nameOf('web')}@${(await builds())[0]!.images[0]!.digest}`);

  writeFileSync(join(project, 'web/Dockerfile'), `FROM ${fixture.image}\nRUN echo "no space" && false`);
  const failed = await swarmAs('ann', `stack deploy -c ${project}/compose.yaml shop`);
  expect(failed.exitCode).not.toBe(0);
  expect(failed.stderr).toMatch(/^no space$.*failed to build web, so nothing was deployed/ms);
  expect(await api('GET', '/stacks/shop/source')).toEqual(before);
});

test('uploads an image to a chosen node', async () => {
  const archive = join(folder, 'image.tar');
  await fixture.dockerOk('h2', 'save', '--output', archive, nameOf('app:1'));
  expect(await swarmOk(`image load --node h1 --input ${archive}`)).toContain(
    `Loaded image: ${nameOf('app:1')}`,
  );
  await fixture.dockerOk('h1', 'image', 'inspect', nameOf('app:1'));
  const other = await swarmAs('bob', `image load --node h1 --input ${archive}`);
  expect(other.stderr).toContain(`cannot assign the tag ${nameOf('app:1')}`);
});

test("a deployer cannot replace another user's tag, a service's or a registry's", async () => {
  const tag = async (user: 'ann' | 'bob', name: string): Promise<string | undefined> =>
    (await curlBuild(`LABEL by=${user}`, { user, options: { tags: [name] } })).build?.error?.message;
  expect(await tag('bob', nameOf('app:1'))).toContain('built for another user');
  expect(await tag('ann', nameOf('app:1'))).toBeUndefined();
  expect(await tag('ann', nameOf('web'))).toContain('service shop_web uses it');
  const published = nameOf('published:1');
  await fixture.client(
    ...['skopeo', 'copy', '--src-tls-verify=false', '--dest-tls-verify=false'],
    ...[`docker://${fixture.image}`, `docker://${published}`],
  );
  expect(await tag('ann', published)).toContain('has an image with that name');
});

test("a deployer's build reaches the network, but no node, unless deployers have host.network", async () => {
  const probes = Object.entries({
    own: `${addressOf('h1')} 8377`,
    gateway: "$(ip route | awk '/default/ { print $3 }') 8377",
    late: `${LATE_ADDRESS} 8377`,
    other: `${addressOf('h2')} 7946`,
  }).map(([name, target]) => `nc -w 1 ${target} -e true && echo "reached-"${name};`);
  const steps = `ADD ${webUrl}/file /file
RUN cat /file; wget -qO- ${webUrl}/add-address; ${probes.join(' ')} grep CapEff /proc/self/status`;
  const query = '?node=h1';
  onTestFinished(() => changeLateAddress('del'));
  const reached = (text: string): string[] => text.match(/reached-\w+/g) ?? [];
  const isolated = await curlBuild(steps, { query });
  expect(isolated.build?.state, isolated.text).toBe('complete');
  expect(isolated.text.match(/from the web/g)).toHaveLength(2);
  expect(reached(isolated.text)).toEqual([]);
  // Docker's default set is a80425fb. Bit 13 is NET_RAW.
  expect(isolated.text).toContain('00000000a80405fb');
  expect((await run(fixture.lab.host('h1').enter(['nft', 'list', 'tables']))).stdout).not.toContain(
    'skep_build',
  );

  const manager = `http://${addressOf('h1')}:8377/`;
  for (const [step, message] of [
    ['ADD http://127.0.0.1:7946/ /file', 'is an address of a node'],
    [`ADD ${webUrl}/file?redirect=${manager} /file`, 'is an address of a node'],
    [`ADD ${webUrl}/shop.git /shop`, 'requires the permission host.network'],
    ['RUN --network=host true', 'network.host is not allowed'],
    ['FROM 127.0.0.1:7946/base', "on the host's loopback interface"],
  ] as const) {
    expect((await curlBuild(step)).build?.error?.message).toContain(message);
  }
  expect((await curlBuild('', { options: { network: 'host' } })).detail).toContain(
    'requires the permission host.network',
  );

  await fixture.swarmOk('h1', 'update', '--deployer-permissions', 'host.network');
  const allowed = await curlBuild(steps, { options: { noCache: true }, query });
  await fixture.swarmOk('h1', 'update', '--deployer-permissions', 'none');
  expect(reached(allowed.text)).toEqual(['reached-own', 'reached-gateway', 'reached-late', 'reached-other']);
});

test('users share neither cached steps nor cache mounts', async () => {
  const step = 'RUN --mount=type=cache,target=/cache echo "found-"$(ls /cache | wc -l) && touch /cache/file';
  expect((await curlBuild(step)).text).toContain('found-0');
  expect((await curlBuild(step)).text).toContain('Using cache');
  expect((await curlBuild(`${step} && true`)).text).toContain('found-1');
  expect((await curlBuild(step, { user: 'bob' })).text).toContain('found-0');
});

test('a build stops when it is cancelled, when its client exits, and at its timeout', async () => {
  const step = 'RUN echo waiting && sleep 987';
  const cancelled = curlBuild(step);
  await api('POST', `/builds/${(await runningBuild()).id}/cancel`);
  expect((await cancelled).build).toMatchObject({ state: 'cancelled', error: { code: 'cancelled' } });

  const context = directoryWith({ Dockerfile: `FROM ${fixture.image}\n${step}` });
  const [program = '', ...args] = fixture.lab.client(argvOf('ann', `build ${context}`));
  const cli = spawn(program, args, { stdio: ['ignore', 'pipe', 'ignore'] });
  let output = '';
  cli.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  await vi.waitFor(() => expect(output).toMatch(/^waiting$/m), WAIT);
  cli.kill('SIGINT');
  await vi.waitFor(async () => expect((await builds())[0]?.state).toBe('cancelled'), WAIT);

  const { build } = await curlBuild(step, { query: '?timeoutMs=1000' });
  expect(build).toMatchObject({ state: 'failed', error: { code: 'deadline_exceeded' } });
  expect((await run(['pgrep', '--exact', '--full', 'sleep 987'])).stdout).toBe('');
});

test('a stack from Git builds each commit with its submodules, and a failed or cancelled build changes nothing', async () => {
  const git = await new GitServer().start(await listenInLab(fixture.lab, fixture.report.client.ip));
  onTestFinished(() => git.stop());
  git.login = 'ann:token';
  await api('POST', '/secrets', { name: 'repo', data: Buffer.from(git.login).toString('base64') });
  const dockerfile = (step: string) => ({
    'app/Dockerfile': `FROM ${privateImage}\nCOPY . /app\nRUN ${step}`,
  });
  git.commit({
    'compose.yaml': `services:
  app: { image: '${nameOf('git')}', build: ./app, init: true, command: sleep 1000, deploy: { mode: global } }`,
    ...dockerfile('cat /app/lib/version'),
  });
  const lib = git.commit({ version: 'library 1\n' }, 'Release', 'lib');
  git.addSubmodule('shop', { path: 'app/lib', url: '../lib.git', commit: lib });
  const output = await swarmOk(
    `stack deploy --detach --git ${git.address()} --git-secret repo --webhook --build-node h1 site`,
  );
  expect(output).toContain('library 1');
  await fixture.waitReplicas('h1', 'site_app', '2/2');

  const [, url = '', secret = ''] = /webhook: (\S+)\nsecret: +(\S+)/.exec(output) ?? [];
  const push = async (step: string): Promise<string> => {
    const id = git.commit(dockerfile(step));
    await fixture.client(
      'curl',
      '--cacert',
      join(folder, 'ca.pem'),
      '-X',
      'POST',
      '-H',
      `Authorization: Bearer ${secret}`,
      url,
    );
    return id;
  };
  const status = async (): Promise<StackGitView> =>
    ((await api('GET', '/stacks/site/git')) as { git: StackGitView }).git;
  const second = await push('echo second');
  await vi.waitFor(async () => expect((await status()).commit.id).toBe(second), WAIT);
  const [build] = await builds();
  expect(build).toMatchObject({ stack: 'site', commit: second, node: 'h1', requestedBy: 'token:build-ann' });
  const deployed = await api('GET', '/stacks/site/source');
  expect(JSON.stringify(deployed)).toContain(build!.images[0]!.digest);

  git.commit(dockerfile('echo "no space" && false'));
  const failed = await swarmAs('bob', 'stack git --sync site');
  expect(failed.exitCode).not.toBe(0);
  expect(failed.stderr).toMatch(/^no space$.*failed to build app of commit \w+, so nothing was deployed/ms);
  expect((await swarmAs('bob', 'deployment logs site')).stdout).toMatch(
    /^==> build: failed.*^no space$.*^==> result: failed/ms,
  );

  await push('sleep 987');
  await swarmOk(`builds cancel ${(await runningBuild()).id}`);
  await vi.waitFor(
    async () => expect((await status()).error?.message).toContain('cancelled by token:build-ann'),
    WAIT,
  );
  expect(await api('GET', '/stacks/site/source')).toEqual(deployed);
});

test('unchanged inputs keep their image on another node and without the cache, until a rebuild', async () => {
  const git = await new GitServer().start(await listenInLab(fixture.lab, fixture.report.client.ip));
  onTestFinished(() => git.stop());
  git.commit({
    'compose.yaml': `services:
  db: { image: '${nameOf('db')}', build: ., hostname: '\${A:-a}\${B:-b}', deploy: { replicas: 0 } }`,
    Dockerfile: `FROM ${fixture.image}\nCOPY src /src\nRUN head -c 8 /dev/urandom >/random`,
    'src/app': '1',
  });
  const container = async () => ((await api('GET', '/services/same_db')) as ServiceView).spec.task.container;
  const deploy = `stack deploy --detach --git ${git.address()} same`;
  await swarmOk(`${deploy} --build-node h2 --poll-interval 1h -e A=1 -e B=2`);
  const { image } = await container();
  git.commit({ 'README.md': 'Read me' });
  expect(await swarmOk(`${deploy} --build-node h1 -e A=5`)).toContain('its inputs are unchanged');
  expect(await container()).toMatchObject({ image, hostname: '52' });
  expect(await api('GET', '/stacks/same/git')).toMatchObject({ git: { pollIntervalMs: 3_600_000 } });
  await fixture.dockerOk('h1', 'builder prune --all --force');
  await fixture.swarmOk('h1', `stack deploy --detach -c ${git.dir}/shop.git/compose.yaml same`);
  expect(await container()).toMatchObject({ image });
  await swarmOk('stack git --env-rm B same');
  expect(await container()).toMatchObject({ image, hostname: '5b' });

  await swarmOk('stack git --rebuild same');
  const rebuilt = (await container()).image;
  expect(rebuilt).not.toBe(image);
  await fixture.dockerOk('h1', 'rmi --force', (await builds())[0]!.images[0]!.id);
  expect(await swarmOk('stack git --build-node h2 same')).toContain(`${rebuilt} cannot be reused`);
  expect((await container()).image).not.toBe(rebuilt);
  await api('DELETE', '/services/same_db');
  expect((await swarmAs('ann', 'stack git --sync same')).stdout).toContain(
    'same_db: the service was removed',
  );

  const pointer = `version https://git-lfs.github.com/spec/v1\noid sha256:${'a'.repeat(64)}\nsize 12345\n`;
  git.addSubmodule('shop', {
    path: 'src/lib',
    url: '../lib.git',
    commit: git.commit({ model: pointer }, 'Add', 'lib'),
  });
  expect((await swarmAs('ann', 'stack git --sync same')).stderr).toContain(
    'src/lib/model is stored in Git LFS',
  );
}, 180_000);

test('the commands of the CI page run with a copy of the CLI', async () => {
  const project = directoryWith({
    'ci/swarm.mjs': readFileSync(SWARM_CLI),
    '.dockerignore': 'ci',
    Dockerfile: `FROM ${fixture.image}\nCOPY . /app`,
    'compose.yaml': `services: { api: { image: '${nameOf('api')}', build: ., deploy: { replicas: 0 } } }`,
  });
  await fixture.dockerOk('h1', `service create --detach --replicas 0 --name web ${fixture.image}`);
  const ca = join(folder, 'ca.pem');
  const common = {
    PATH: `${dirname(process.execPath)}:${process.env['PATH'] ?? ''}`,
    SKEP_HOST: `https://${addressOf('h1')}:8377`,
    SKEP_TOKEN: tokens.ann,
  };
  const environments = {
    'GitHub Actions': { SKEP_CA: readFileSync(ca, 'utf8'), RUNNER_TEMP: directoryWith({}), GITHUB_SHA: 'a' },
    'GitLab CI': { SKEP_CA: ca, CI_COMMIT_SHA: 'b' },
    'Update one service': {
      SKEP_CA_FILE: ca,
      IMAGE: nameOf('single:42'),
      DOCKER_HOST: `unix://${fixture.lab.host('h2').paths.dockerSocket}`,
    },
  };
  for (const [heading, variables] of Object.entries(environments)) {
    const script = readCodeBlocks('docs/ci.md')
      .filter(({ section }) => section === heading)
      .flatMap(({ text }) => text.match(/\b(?:echo|node|docker) .*/g) ?? []);
    const env = { ...common, ...variables };
    const result = await run(fixture.lab.client(['sh', '-ec', script.join('\n')]), { cwd: project, env });
    expect(result.exitCode, `${heading}: ${result.stderr}`).toBe(0);
  }
  expect((await builds()).slice(0, 4).map(({ kind, tags }) => `${kind} ${tags.join()}`)).toEqual([
    `upload ${nameOf('single:42')}`,
    `build ${nameOf('single:42')}`,
    `build ${nameOf('api')}`,
    `build ${nameOf('api')}`,
  ]);
});
