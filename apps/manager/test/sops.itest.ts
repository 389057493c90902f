import { execFileSync } from 'node:child_process';

import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Client } from '@skep/contract';
import { fetchProgram } from '@skep/controlplane/testing';

import { ProjectFixture } from './project-fixture.ts';
import { secretsOf, visibleText } from './secret-fixture.ts';

// Deploys files that the real sops program has encrypted.

const fixture = new ProjectFixture();
const SOPS = fetchProgram('sops');
let api: Client;
let recipient: string;

const keyOf = async (client: Client): Promise<string> =>
  (await client.call('listSopsKeys', {})).items[0]!.recipient;

beforeAll(async () => {
  await fixture.start(['staging']);
  api = fixture.root();
  recipient = await keyOf(api);
});

afterAll(() => fixture.stop());

function encrypt(name: string, input: string | Buffer, age = recipient, ...flags: string[]): string {
  const args = [...flags, '--age', age, '--filename-override', name];
  return execFileSync(SOPS, ['--config', '/dev/null', 'encrypt', ...args], { input, encoding: 'utf8' });
}

const bodyOf = (source: string, files: Record<string, string | Buffer>) => ({
  source,
  files: Object.fromEntries(
    Object.entries(files).map(([path, data]) => [path, Buffer.from(data).toString('base64')]),
  ),
});
const deploy = (stack: string, source: string, files: Record<string, string | Buffer>, client = api) =>
  client.call('deployStack', { params: { stack }, body: bodyOf(source, files) });
const withEnv = (file: string, more = ''): string =>
  `services: {web: {image: app:1, env_file: [${file}]${more}}}`;
const withFile = (file: string): string =>
  `services: {web: {image: app:1, secrets: [it]}}\nsecrets: {it: {file: ${file}}}`;

test('each variable of an env file becomes a secret, and no value appears anywhere else', async () => {
  const env = `# PLANTED comment\nA=PLANTED-a\nexport B="PLANTED b" # note\nC='PLANTED$$c'\nEMPTY=\nPEM="PLANTED\\nline"\nOWN=PLANTED\n`;
  const body = bodyOf(withEnv('plain.env, app.env', ', environment: {OWN: inline}'), {
    'plain.env': 'A=overridden\nPLAIN=1\n',
    'app.env': encrypt('app.env', env),
  });
  const params = { stack: 'shop' };
  const responses = [
    await api.call('planStack', { params, body }),
    await api.call('deployStack', { params, body }),
  ];
  expect(secretsOf(fixture, 'shop_web')).toEqual({
    'env:A': 'PLANTED-a\n',
    'env:B': 'PLANTED b\n',
    'env:C': 'PLANTED$$c\n',
    'env:EMPTY': '\n',
    'env:PEM': 'PLANTED\nline\n',
  });
  expect(fixture.service('shop_web').spec.task.container.env).toEqual(['PLAIN=1', 'OWN=inline']);
  expect(JSON.stringify(responses) + (await visibleText(fixture, api, 'shop'))).not.toContain('PLANTED');
});

test('only a changed value starts a rollout, and a rollback restores the earlier one without the file', async () => {
  const release = (value: string) =>
    deploy('roll', withEnv('a.env'), { 'a.env': encrypt('a.env', `A=${value}\n`) });
  await release('1');
  const { specVersion } = fixture.service('roll_web');
  await release('1');
  expect(fixture.service('roll_web').specVersion).toBe(specVersion);
  await release('2');
  expect(secretsOf(fixture, 'roll_web')).toEqual({ 'env:A': '2\n' });
  await api.call('deployStack', { params: { stack: 'roll' }, body: { revision: 1 } });
  expect(secretsOf(fixture, 'roll_web')).toEqual({ 'env:A': '1\n' });
});

const YAML = `# top\na: 1\nb:\n  # inner\n  c: [x, 2.5, true, null, "", "no"] # line\n  2: "multi\\nline é"\n  e_unencrypted: [1.5, false, t]\n---\nz: y1\n`;
const YAML_OUT = `a: 1\nb:\n  c:\n    - "x"\n    - 2.5\n    - true\n    - null\n    - ""\n    - "no"\n  "2": "multi\\nline é"\n  e_unencrypted:\n    - 1.5\n    - false\n    - t\n---\nz: "y1"\n`;
const JSON_TEXT = `{\n  "data": "x",\n  "1": [\n    3,\n    false,\n    {}\n  ]\n}\n`;

test.each([
  ['key.pem', 'line 1\r\nline 2', 'line 1\r\nline 2', []],
  ['a.env', '#c\nA=1\nB=x\\ny\n', 'A=1\nB=x\\ny\n', []],
  ['a.yaml', YAML.replace('  2:', '  "2":'), YAML_OUT, []],
  ['a.json', JSON_TEXT, JSON_TEXT, []],
  ['b.yaml', 'user: ann\npassword: p\n', 'user: ann\npassword: "p"\n', ['--encrypted-regex', 'password']],
])('decrypts the secret file %s', async (name, plain, expected, flags) => {
  await deploy('file', withFile(name), { [name]: encrypt(name, plain, recipient, ...flags) });
  expect(secretsOf(fixture, 'file_web')).toEqual({ it: expected });
});

test('decrypts binary data, and a file with a MAC of only its encrypted values', async () => {
  const bytes = Buffer.from([0, 255, 10, 128]);
  await deploy('bytes', withFile('k.bin'), { 'k.bin': encrypt('k.bin', bytes) });
  expect(Buffer.from(fixture.cluster.store.view().byName('secret', 'bytes_it')!.data)).toEqual(bytes);
  const args = [
    '--mac-only-encrypted',
    '--encrypt',
    '--age',
    recipient,
    '--encrypted-regex',
    'B',
    '--filename-override',
    'm.env',
  ];
  const partial = execFileSync(
    'sh',
    ['-c', 'cat | "$@" /dev/stdin', 'sh', SOPS, '--config', '/dev/null', ...args],
    { input: 'A=1\nB=2\n' },
  );
  await deploy('bytes', withFile('m.env'), { 'm.env': partial.toString().replace('A=1', 'A=3') });
  expect(secretsOf(fixture, 'bytes_web')).toEqual({ it: 'A=3\nB=2\n' });
});

test.each([
  ['CRLF and a BOM', (text: string) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
  ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
])('reads env files in dotenv, YAML and JSON with %s', async (_title, save) => {
  await deploy('saved', withEnv('a.env, b.yaml, c.json, {path: d.env, format: raw}'), {
    'a.env': save(encrypt('a.env', 'A=1\n')),
    'b.yaml': save(encrypt('b.yaml', 'B: true\nB2: a$b\n')),
    'c.json': save(encrypt('c.json', '{"C": 3}')),
    'd.env': save(encrypt('d.env', 'D="a$b" #c\n')),
  });
  expect(Object.values(secretsOf(fixture, 'saved_web'))).toEqual([
    '1\n',
    'true\n',
    'a$b\n',
    '3\n',
    '"a$b" #c\n',
  ]);
});

test.each([
  [
    'a removed line',
    'a.env',
    () => encrypt('a.env', 'A=1\nB=2\n').replace(/^B=.*\n/m, ''),
    'fails the integrity check',
  ],
  [
    'a renamed key',
    'a.env',
    () => encrypt('a.env', 'A=1\n').replace(/^A=/, 'B='),
    'fails the integrity check',
  ],
  [
    'a merge conflict',
    'a.env',
    () => `<<<<<<< HEAD\n${encrypt('a.env', 'A=1\n')}`,
    'its structure is damaged',
  ],
  ['interpolation', 'a.env', () => encrypt('a.env', 'A=PLANTED$x\n'), 'the value of A contains $'],
  ['an open quote', 'a.env', () => encrypt('a.env', 'A="PLANTED\n'), 'the value of A has unbalanced quotes'],
  ['a bad name', 'a.yaml', () => encrypt('a.yaml', '"a b": PLANTED\n'), 'is not a valid variable name'],
  ['nested values', 'a.yaml', () => encrypt('a.yaml', 'a: {b: PLANTED}\n'), 'is not a list of variables'],
  ['the binary format', 'a.enc', () => encrypt('a.enc', 'A=PLANTED\n'), '--input-type dotenv'],
  ['the INI format', 'a.ini', () => encrypt('a.ini', '[s]\na=PLANTED\n'), 'INI format'],
])('rejects an env file with %s', async (_title, name, content, message) => {
  const error = await deploy('bad', withEnv(name), { [name]: content() }).catch(
    (failure: unknown) => failure,
  );
  expect(error).toMatchObject({
    code: 'invalid_argument',
    message: expect.stringContaining(message) as string,
  });
  expect(JSON.stringify([error, (error as Error).message])).not.toContain('PLANTED');
  expect(fixture.cluster.store.view().byName('stack', 'bad')).toBeUndefined();
});

test('rejects an encrypted variable for interpolation', async () => {
  const [, value] = /^A=(.*)$/m.exec(encrypt('.env', 'A=1\n'))!;
  const body = { source: 'services: {web: {image: app:1, environment: {A: $A}}}', variables: { A: value! } };
  await expect(api.call('deployStack', { params: { stack: 'bad' }, body })).rejects.toThrow(
    'list its file under env_file',
  );
});

test('a project cannot decrypt the files of another one, and ciphertext never replaces a plain value', async () => {
  const staging = fixture.root('staging');
  const own = await keyOf(staging);
  await expect(
    deploy('shop', withEnv('a.env'), { 'a.env': encrypt('a.env', 'A=1\n') }, staging),
  ).rejects.toThrow(`a.env is not encrypted for the SOPS key of project staging; add ${own} to .sops.yaml`);
  const foreign = encrypt('k', 'value');
  const { warnings } = await deploy('shop', withFile('k'), { k: foreign }, staging);
  expect(warnings).toContainEqual(expect.stringContaining('the container gets it encrypted'));
  expect(secretsOf(fixture, 'staging--shop_web')).toEqual({ it: foreign });
  await deploy('shop', withFile('k'), { k: encrypt('k', 'value', `${recipient},${own}`) }, staging);
  await expect(deploy('shop', withFile('k'), { k: foreign }, staging)).rejects.toThrow(
    'is not encrypted for',
  );
  expect(secretsOf(fixture, 'staging--shop_web')).toEqual({ it: 'value' });
});

test('an earlier key works until it is retired, and only an administrator of the project rotates', async () => {
  await api.call('createProject', { body: { name: 'keys' } });
  const keys = fixture.root('keys');
  const first = await keyOf(keys);
  const files = { 'a.env': encrypt('a.env', 'A=1\n', first) };
  const member = fixture.follower.client(await fixture.signIn('ada', 'none'));
  await fixture.bind('keys', 'ada', 'deployer');
  expect(await keyOf(member)).toBe(first);
  await expect(member.call('rotateSopsKey', {})).rejects.toMatchObject({ code: 'permission_denied' });
  await expect(keys.call('retireSopsKeys', {})).rejects.toThrow('has only one SOPS key');
  const { items } = await keys.call('rotateSopsKey', {});
  expect(items.map((key) => key.recipient === first)).toEqual([false, true]);
  await deploy('app', withEnv('a.env'), files, keys);
  await keys.call('retireSopsKeys', {});
  await expect(deploy('app', withEnv('a.env'), files, keys)).rejects.toThrow(items[0]!.recipient);
});

test('a project that is created again has another key', async () => {
  const create = async (): Promise<string> => {
    await api.call('createProject', { body: { name: 'again' } });
    return keyOf(fixture.root('again'));
  };
  const first = await create();
  await api.call('removeProject', { params: { project: 'again' } });
  expect(await create()).not.toBe(first);
});
