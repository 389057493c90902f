import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { getHelperCredentials } from './credential-helper.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-helper-'));

beforeAll(() => {
  vi.stubEnv('PATH', `${folder}:${process.env['PATH'] ?? ''}`);
  vi.stubEnv('SKEP_HELPER_HOME', folder);
  vi.stubEnv('DATABASE_PASSWORD', 'not for helpers');
});

afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

function install(name: string, script: string): void {
  writeFileSync(join(folder, `docker-credential-${name}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}

test("passes the registry to the helper, but not the manager's environment", async () => {
  install('echo', `read -r url; printf '{"Username":"%s","Secret":"%s"}' "$1 $url" "$DATABASE_PASSWORD-"`);
  expect(await getHelperCredentials('echo', 'registry.example.com')).toEqual({
    username: 'get registry.example.com',
    password: '-',
  });
  expect(await getHelperCredentials('echo', 'docker.io')).toMatchObject({
    username: 'get https://index.docker.io/v1/',
  });
});

test.each([
  ['# ECR\nAWS_PROFILE="pull only"\n', 'utf8'],
  ['\uFEFFAWS_PROFILE=pull only\r\n', 'utf8'],
  ['\uFEFFAWS_PROFILE=pull only\r\n', 'utf16le'],
] as const)(
  'gives the helper a home directory and the variables of helpers.env (%#)',
  async (text, encoding) => {
    writeFileSync(join(folder, 'helpers.env'), text, encoding);
    install('home', `printf '{"Username":"%s","Secret":"%s"}' "$HOME" "$AWS_PROFILE"`);
    expect(await getHelperCredentials('home', 'registry.example.com')).toEqual({
      username: folder,
      password: 'pull only',
    });
  },
);

test('recognizes an identity token by its user name', async () => {
  install('token', `echo '{"ServerURL":"x","Username":"<token>","Secret":"abc"}'`);
  expect(await getHelperCredentials('token', 'registry.example.com')).toEqual({ identityToken: 'abc' });
});

test.each([
  ['a refusal', 'echo "credentials not found in native keychain"; exit 1', /keychain$/],
  ['silence', 'exit 3', /exited with code 3$/],
  ['something else', 'echo secret-looking text', /its output is not valid credentials$/],
])("reports the helper's error for %s", async (_, script, expected) => {
  install('failing', script);
  await expect(getHelperCredentials('failing', 'registry.example.com')).rejects.toThrow(expected);
});

test('names a helper that is not installed', async () => {
  await expect(getHelperCredentials('nosuch', 'registry.example.com')).rejects.toThrow(
    'docker-credential-nosuch returned no credentials: it is not installed',
  );
});
