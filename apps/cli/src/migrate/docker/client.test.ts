import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';

import { encodeFrame } from '@skep/docker-api';
import { runChecked } from '@skep/io/process';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { DockerClient } from './client.ts';
import { addressOfNode, openDialer, parseDockerAddress } from './endpoint.ts';

const certPath = mkdtempSync(join(tmpdir(), 'skep-docker-tls-'));
let exec: object = {};
let server: ReturnType<typeof createServer>;

async function connect(host = '127.0.0.1'): Promise<DockerClient> {
  const address = parseDockerAddress(`tcp://${host}:${(server.address() as AddressInfo).port}`);
  return new DockerClient(await openDialer(address, { certPath, isInteractive: false }));
}

beforeAll(async () => {
  const files = ['-keyout', join(certPath, 'key.pem'), '-out', join(certPath, 'cert.pem')];
  const names = ['-subj', '/CN=docker', '-addext', 'subjectAltName=IP:127.0.0.1'];
  await runChecked('openssl', ['req', '-x509', '-newkey', 'ed25519', '-nodes', ...files, ...names]);
  const [cert = '', key] = ['cert', 'key'].map((name) => readFileSync(join(certPath, `${name}.pem`), 'utf8'));
  writeFileSync(join(certPath, 'ca.pem'), cert);
  server = createServer({ cert, key, ca: cert, requestCert: true }, ({ url = '' }, response) => {
    const frames = [encodeFrame('stdout', Buffer.from('out')), encodeFrame('stderr', Buffer.from('broken'))];
    response.statusCode = url === '/missing' ? 404 : 200;
    response.end(
      url.endsWith('/start')
        ? Buffer.concat(frames)
        : JSON.stringify({ Id: 'e', message: 'no such thing', ...exec }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
});

afterAll(() => {
  server.close();
  rmSync(certPath, { recursive: true });
});

test('connects with a client certificate, and checks the name of the server', async () => {
  await expect((await connect()).get('/missing')).rejects.toMatchObject({ code: 'not_found' });
  await expect((await connect('localhost')).get('/info')).rejects.toThrow(/cannot reach Docker.*localhost/);
});

test.each([
  ['ca', 'unknown CA; check ca.pem'],
  ['cert', '(certificate required); check cert.pem'],
])('a TLS failure names the file to check: %s.pem', async (name, expected) => {
  const path = join(certPath, `${name}.pem`);
  const content = readFileSync(path);
  onTestFinished(() => writeFileSync(path, content));
  writeFileSync(path, '');
  await expect((await connect()).get('/info')).rejects.toThrow(expected);
});

test('a command counts as complete only with an accepted exit code', async () => {
  const run = async (state: object): Promise<string> => {
    exec = state;
    return (await buffer((await connect()).exec('c', ['tar']))).toString();
  };
  expect(await run({ Running: false, ExitCode: 0 })).toBe('out');
  await expect(run({ Running: false, ExitCode: 2 })).rejects.toThrow(/tar failed.*broken/);
  await expect(run({ Running: true, ExitCode: null })).rejects.toThrow('the connection was lost');
});

test('plain TCP and malformed addresses are rejected with a remedy', async () => {
  await expect(openDialer(parseDockerAddress('tcp://docker.test'), { isInteractive: false })).rejects.toThrow(
    '--cert-path',
  );
  for (const text of ['docker.test', 'tcp://docker.test:0', 'http://docker.test', 'unix://']) {
    expect(() => parseDockerAddress(text)).toThrow('use unix://');
  }
});

test('other nodes are reached like the manager, or by SSH after a local socket', () => {
  expect(addressOfNode(parseDockerAddress('ssh://ann@one:22'), 'two')).toEqual({
    kind: 'ssh',
    user: 'ann',
    host: 'two',
    port: 22,
  });
  expect(addressOfNode(parseDockerAddress('/run/docker.sock'), 'two')).toEqual({ kind: 'ssh', host: 'two' });
});
