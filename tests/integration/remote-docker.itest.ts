import { spawn, type ChildProcess } from 'node:child_process';
import { copyFileSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { MASKED_VALUE } from '@skep/contract';
import { mustCall, run, type CommandResult } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';
import { readCodeBlocks } from './manual-examples.ts';

/** Tests Docker clients on another machine: over SSH, and over TLS with client certificates. */
const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });
const home = fixture.folder;
const children: ChildProcess[] = [];
const WAIT = { timeout: 60_000, interval: 100 };
const MANAGER = '10.88.0.1';
const PASSWORD = 'correct horse battery';
const env = {
  HOME: home,
  NO_COLOR: '1',
  PATH: `${home}/bin:${dirname(process.execPath)}:${process.env['PATH'] ?? ''}`,
};

const api = (method: string, path: string, body?: unknown): Promise<unknown> =>
  mustCall(fixture.lab.host('h1').paths.apiSocket, { method, path: `/api/v1${path}`, body });

/** Runs a script on the client machine. */
const sh = (script: string): Promise<CommandResult> =>
  run(fixture.lab.client(['sh', '-ec', script]), { env, cwd: home, timeoutMs: 90_000 });

async function ok(script: string): Promise<string> {
  const { exitCode, stdout, stderr } = await sh(script);
  expect(exitCode, `${script}\n${stdout}${stderr}`).toBe(0);
  return stdout.trim();
}

/** Starts a program on the client machine, and stops it after the last test. */
function start(command: string): { readonly child: ChildProcess; readonly output: () => string } {
  const [program = '', ...args] = fixture.lab.client(['sh', '-c', `exec ${command}`]);
  const child = spawn(program, args, { env, cwd: home });
  let output = '';
  [child.stdout, child.stderr].forEach((stream) =>
    stream.on('data', (chunk: Buffer) => (output += chunk.toString())),
  );
  children.push(child);
  return { child, output: () => output };
}

function writeScript(path: string, command: string): void {
  mkdirSync(dirname(join(home, path)), { recursive: true });
  writeFileSync(join(home, path), `#!/bin/sh\nexec ${command}\n`, { mode: 0o755 });
}

const example = (section: string, language: string): string =>
  readCodeBlocks('docs/remote-docker.md')
    .filter((block) => block.section === section && block.language === language)
    .map(({ text }) => text.replaceAll('10.0.0.1', MANAGER).replaceAll('/etc/docker-tls', join(home, 'tls')))
    .join('');

const curl = (path: string, flags = '--cert tls/cert.pem --key tls/key.pem'): string =>
  `curl -sS --cacert tls/ca.pem ${flags} https://${MANAGER}:2376${path}`;

beforeAll(async () => {
  writeScript('bin/swarm', `node ${SWARM_CLI} "$@"`);
  const labels = { 'traefik.http.services.site.loadbalancer.server.port': '80', 'traefik.enable': 'true' };
  const container = {
    image: fixture.image,
    args: ['sleep', '1000'],
    env: ['KEY=hunter2'],
    stopSignal: 'SIGKILL',
  };
  await api('POST', '/services', {
    name: 'site',
    labels,
    mode: { type: 'replicated', replicas: 1 },
    task: { container, placement: { constraints: ['node.hostname==h1'] } },
    endpoint: { ports: [{ targetPort: 80, publishedPort: 8099, protocol: 'tcp', publishMode: 'ingress' }] },
  });
  await api('POST', '/users', { name: 'remy', role: 'admin', password: PASSWORD });
  expect(await fixture.swarmOk('h1', 'docker enable')).toMatch(/h1 +tcp:\/\/10.88.0.1:2376 +ready/);
  const { ca } = (await api('GET', '/cluster')) as { ca: { fingerprint: string } };
  await ok(`echo '${PASSWORD}' | swarm login --user remy --password-stdin --ca-fingerprint ${ca.fingerprint} https://${MANAGER}:8377
    swarm docker context production
    swarm docker cert create --output tls reader`);
  await fixture.waitReplicas('h1', 'site', '1/1');
  // It takes five seconds to publish its targets, so it starts before the other tests.
  writeFileSync(join(home, 'prometheus.yaml'), example('Prometheus', 'yaml'));
  start('prometheus --config.file=prometheus.yaml --web.listen-address=127.0.0.1:9099');
}, 120_000);

afterAll(async () => {
  children.forEach((child) => child.kill('SIGKILL'));
  await api('PATCH', '/docker/listener', { isEnabled: false });
  await api('DELETE', '/users/remy');
  await api('DELETE', '/tokens/docker-ci');
});

const TASK = '$(docker -c production ps -q --filter name=site)';

test('ssh:// works on a host that has only Skep', async () => {
  const bin = join(home, 'host');
  writeScript(
    'host/swarm',
    `${process.execPath} ${SWARM_CLI} "$@" --socket ${fixture.lab.host('h1').paths.dockerSocket}`,
  );
  copyFileSync(new URL('../../packaging/libexec/docker', import.meta.url), join(bin, 'docker'));
  ['head', 'grep'].forEach((name) => symlinkSync(`/usr/bin/${name}`, join(bin, name)));
  writeScript(
    'bin/ssh',
    `/usr/bin/ssh -F none -i ${home}/key -o UserKnownHostsFile=${home}/known -o BatchMode=yes "$@"`,
  );
  await ok(
    `ssh-keygen -q -t ed25519 -N '' -f key; echo "[127.0.0.1]:2222 $(cat key.pub)" >known; mkdir -p /run/sshd`,
  );
  writeFileSync(
    join(home, 'sshd.conf'),
    `ListenAddress 127.0.0.1:2222\nHostKey ${home}/key\nAuthorizedKeysFile ${home}/key.pub\nPidFile none\nStrictModes no
     PermitUserRC no\nSetEnv HOME=${home}\nForceCommand PATH=${bin}; eval "$SSH_ORIGINAL_COMMAND"\n`,
  );
  const sshd = start('/usr/sbin/sshd -D -e -f sshd.conf');
  await vi.waitFor(() => expect(sshd.output()).toContain('Server listening'), WAIT);
  expect(await ok(`echo hello | docker -H ssh://root@127.0.0.1:2222 exec -i ${TASK} cat`)).toBe('hello');
});

test('a viewer reads masked values, and cannot act on the host', async () => {
  const output = await ok(
    ['/services/site', '/tasks', '/containers/json'].map((path) => curl(path)).join('\n'),
  );
  expect(output).toContain(`KEY=${MASKED_VALUE}`);
  expect(output).not.toMatch(/hunter2|sleep 1000/);
  const docker = `DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=tls docker -H tcp://${MANAGER}:2376`;
  await ok(`${docker} service logs site`);
  expect((await sh(`${docker} run -v /:/host ${fixture.image} true`)).stderr).toContain(
    'requires the role admin',
  );
  expect(await ok(curl('/swarm'))).toContain('lacks the permission joinToken.read');
  const upgrade = `${curl('/session')} -X POST -H 'Connection: Upgrade' -H 'Upgrade: h2c'`;
  expect(await ok(upgrade)).toContain('requires the role admin');
  expect(statSync(join(home, 'tls/key.pem')).mode & 0o077).toBe(0);
});

test('the listener rejects anonymous clients and node certificates, and nodes reject its certificates', async () => {
  const node = join(fixture.lab.host('h1').paths.dataRoot, 'node');
  const asNode = `--cert ${node}/node.crt --key ${node}/node.key`;
  for (const flags of ['', asNode]) {
    expect((await sh(curl('/_ping', flags))).stderr).toMatch(/^curl: \((?:35|52|55|56)\)/);
  }
  expect((await sh(`openssl verify -CAfile ${node}/ca.crt tls/cert.pem`)).stderr).toContain(
    'verification failed',
  );
});

test("a deployer's certificate deploys as in docs/ci.md, without host access", async () => {
  const { token } = (await api('POST', '/tokens', { name: 'docker-ci', role: 'deployer', days: 1 })) as {
    token: string;
  };
  const { ca } = (await api('GET', '/cluster')) as { ca: { certificatePem: string } };
  writeFileSync(join(home, 'ca.pem'), ca.certificatePem);
  mkdirSync(join(home, 'ci'));
  symlinkSync(SWARM_CLI, join(home, 'ci/swarm.mjs'));
  const compose = `version: '3.8'\nservices:\n  web:\n    image: ${fixture.image}\n    deploy: { replicas: 0 }\n`;
  writeFileSync(join(home, 'compose.yaml'), compose);
  const [script] = readCodeBlocks('docs/ci.md').filter(({ section }) => section === 'Use the Docker CLI');
  await ok(
    `export SKEP_HOST=https://${MANAGER}:8377 SKEP_CA_FILE=ca.pem SKEP_TOKEN=${token}\n${script?.text ?? 'false'}`,
  );
  const denied = await sh('docker -c ci service update -d --mount-add type=bind,src=/,dst=/host shop_web');
  expect(denied.stderr).toContain('requires the permission host.paths');
  expect((await sh('docker -c ci network create local')).stderr).toContain('requires the role admin');
  await ok('docker -c ci stack rm shop');
});

test('Prometheus discovers tasks with a read-only certificate', async () => {
  await vi.waitFor(async () => {
    expect(await ok('curl -sS 127.0.0.1:9099/api/v1/targets')).toContain(
      '"__meta_dockerswarm_service_name":"site"',
    );
  }, WAIT);
});

test("an administrator's requests are audited, and a role change or a revocation closes open connections", async () => {
  expect(await ok(`echo hello | docker -c production exec -i ${TASK} cat`)).toBe('hello');
  const shell = start(`docker -c production exec ${TASK} sh -c 'echo ready; sleep 1000'`);
  // With --include, curl would buffer the headers until the first event.
  const events = start(`${curl('/events')} --dump-header - -N`);
  await vi.waitFor(() => expect([shell.output(), events.output()].join()).toMatch(/ready.*200 OK/s), WAIT);
  await api('PATCH', '/users/remy', { role: 'deployer' });
  await vi.waitFor(() => expect(shell.child.exitCode).not.toBeNull(), WAIT);
  expect(events.child.exitCode).toBeNull();
  await api('DELETE', '/docker/certificates/reader');
  await vi.waitFor(() => expect(events.child.exitCode).not.toBeNull(), WAIT);
  expect(await ok(curl('/nodes'))).toContain('the client certificate was revoked');
  await vi.waitFor(async () => {
    const { items } = (await api('GET', '/audit?limit=100')) as { items: unknown[] };
    const entry = (outcome: string, detail: RegExp): unknown =>
      expect.objectContaining({
        actor: { name: 'user:remy', from: fixture.report.client.ip, via: 'docker' },
        action: 'docker.request',
        outcome,
        detail: expect.stringMatching(detail),
      });
    expect(items).toEqual(
      expect.arrayContaining([entry('ok', /^POST .*\/exec$/), entry('denied', /containers\/create/)]),
    );
  }, WAIT);
});
