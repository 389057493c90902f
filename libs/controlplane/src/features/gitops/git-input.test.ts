import { generateKeyPairSync } from 'node:crypto';

import { describe, expect, test } from 'vitest';

import { unwrap } from '@skep/kernel';

import { parseGitAddress } from './git-address.ts';
import { readCredentials } from './git-credentials.ts';
import { checkPath, checkRef, findRef } from './git-names.ts';
import { parseBatch } from './git/cat-file.ts';
import { gitErrorField, gitErrorMessage } from './git/git-errors.ts';
import { INITIAL_POLL_STATE, nextPollMs } from './poll-schedule.ts';

const messageOf = (result: { ok: boolean; error?: Error }) =>
  result.ok ? '' : (result.error?.message ?? '');

describe('parseGitAddress', () => {
  test.each([
    [
      'https://git.example/team/shop.git',
      'https',
      'https://git.example/team/shop.git',
      'git.example',
      undefined,
    ],
    [
      'https://ann@git.example:8443/shop',
      'https',
      'https://git.example:8443/shop',
      'git.example:8443',
      'ann',
    ],
    ['http://127.0.0.1:3000/shop.git', 'http', 'http://127.0.0.1:3000/shop.git', '127.0.0.1:3000', undefined],
    ['git@git.example:team/shop.git', 'ssh', 'git@git.example:team/shop.git', 'git.example', 'git'],
    ['git.example:~ann/shop', 'ssh', 'git@git.example:~ann/shop', 'git.example', 'git'],
    [
      'ssh://git.example:2222/team/shop',
      'ssh',
      'ssh://git@git.example:2222/team/shop',
      'git.example:2222',
      'git',
    ],
  ])('accepts %s', (text, protocol, url, host, user) => {
    expect(unwrap(parseGitAddress(text))).toEqual({ protocol, url, host, ...(user && { user }) });
  });

  test.each([
    [
      'https://ann:token@git.example/shop',
      /not contain a password or token: store user:token in a cluster secret/,
    ],
    ['git://git.example/shop.git', /must not use git:/],
    ['/srv/git/shop.git', /that the managers can reach/],
    ['file:///srv/git/shop.git', /that the managers can reach/],
    ['ext::sh -c id', /not contain whitespace/],
    ['ext::id', /that the managers can reach/],
    ['-oProxyCommand=id:x', /that the managers can reach/],
    ['ssh://-oProxyCommand=id/x', /that the managers can reach|must end with/],
    ['https://git.example/shop.git#main', /must end with the repository path/],
    ['https://git.example', /must end with the repository path/],
    ['https://git.example/a"b', /not contain whitespace, quotes/],
    ['http://169.254.169.254/latest', /which is a cloud metadata service/],
    ['git@[fd00:ec2::254]:x', /which is a cloud metadata service/],
  ])('rejects %s', (text, pattern) => {
    const result = parseGitAddress(text);
    expect(messageOf(result)).toMatch(pattern);
    expect(result.ok ? [] : result.error.fields).toMatchObject([{ path: 'address' }]);
  });
});

describe('readCredentials', () => {
  const https = unwrap(parseGitAddress('https://git.example/shop'));
  const ssh = unwrap(parseGitAddress('git@git.example:shop'));
  const read = (text: string, address = https) => readCredentials('repo', Buffer.from(text), address);
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();

  test('parses user:token, a token and an SSH key', () => {
    expect(unwrap(read('ann:to:ken\n'))).toEqual({ type: 'password', user: 'ann', password: 'to:ken' });
    expect(unwrap(read('token'))).toMatchObject({ user: 'git', password: 'token', isUserGuessed: true });
    const ann = unwrap(parseGitAddress('https://ann@git.example/shop'));
    expect(unwrap(read('token', ann))).toMatchObject({ user: 'ann' });
    expect(unwrap(read(key.replaceAll('\n', '\r\n'), ssh))).toEqual({ type: 'key', key });
  });

  test('rejects credentials that do not fit the address, without revealing them', () => {
    const encrypted = privateKey.export({
      type: 'pkcs8',
      format: 'pem',
      cipher: 'aes-256-cbc',
      passphrase: 'x',
    });
    const openssh = Buffer.concat([Buffer.from('openssh-key-v1\0\0\0\0\x0aaes256-ctr', 'latin1')]);
    const encryptedOpenssh = `-----BEGIN OPENSSH PRIVATE KEY-----\n${openssh.toString('base64')}\n-----END OPENSSH PRIVATE KEY-----\n`;
    const problems = [
      [read('PLANTED', ssh), /not a private SSH key/],
      [read(encrypted.toString(), ssh), /protected by a passphrase/],
      [read(encryptedOpenssh, ssh), /protected by a passphrase/],
      [read(key), /is an SSH key; use an SSH URL/],
      [read('PLANTED\nmore'), /must contain a single line/],
      [read(''), /must contain a single line/],
    ] as const;
    for (const [result, pattern] of problems) {
      expect(messageOf(result)).toMatch(pattern);
      expect(messageOf(result)).not.toContain('PLANTED');
    }
  });
});

test('rejects refs and paths that git could misinterpret', () => {
  expect(
    ['main', 'release/1.2', 'refs/tags/v1', 'v1.0-rc.1', 'HEAD'].filter((ref) => !checkRef(ref).ok),
  ).toEqual([]);
  const wrong = ['--upload-pack=id', 'a..b', 'a b', 'a:b', '+x', 'x^', 'a.lock', '/a', 'a/', 'a\nb', '@{1}'];
  expect(wrong.filter((ref) => checkRef(ref).ok)).toEqual(['+x']);
  expect(unwrap(checkPath('./deploy//compose.yaml'))).toBe('deploy/compose.yaml');
  expect(['/etc/passwd', '../x', 'a/../../x', 'a\nb'].filter((path) => checkPath(path).ok)).toEqual([]);
});

test('prefers a branch to a tag of the same name, and peels annotated tags', () => {
  const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((digit) => digit.repeat(40)) as [
    string,
    string,
    string,
    string,
  ];
  const output = `${a}\trefs/heads/one\n${b}\trefs/tags/one\n${c}\trefs/tags/two\n${d}\trefs/tags/two^{}\n${d}\tHEAD\n`;
  expect(findRef(output, 'one')).toEqual({ name: 'refs/heads/one', commit: a });
  expect(findRef(output, 'refs/tags/one')).toEqual({ name: 'refs/tags/one', commit: b });
  expect(findRef(output, 'two')).toEqual({ name: 'refs/tags/two', commit: d });
  expect(findRef(output, undefined)).toEqual({ name: 'HEAD', commit: d });
  expect(findRef(output, 'three')).toBeUndefined();
});

test('parses files, directories and missing paths in the output of git cat-file', () => {
  const id = 'a'.repeat(40);
  const text = `${id}:no missing\n${id} blob 3\na\nb\n${id} tree 2\nxy\nloop 1\nl\n${id} blob 0\n\n`;
  const found = parseBatch(Buffer.from(text), ['no', 'ab', 'folder', 'round', 'empty', 'cut']);
  expect([...found]).toEqual([
    ['ab', { type: 'file', size: 3, data: new Uint8Array([97, 10, 98]) }],
    ['folder', { type: 'folder' }],
    ['empty', { type: 'file', size: 0, data: new Uint8Array() }],
  ]);
  const check = `${id} blob 3\ndangling 2\nxy\n${id} blob 4\n`;
  const sizes = parseBatch(Buffer.from(check), ['a', 'b', 'c'], { hasData: false });
  expect([...sizes.values()]).toMatchObject([{ size: 3 }, { size: 4 }]);
});

describe('nextPollMs', () => {
  const at = (git: Parameters<typeof nextPollMs>[0], more: object) =>
    nextPollMs(git, { ...INITIAL_POLL_STATE, ...more });
  const MINUTE = 60_000;

  test('schedules no poll without an interval or a webhook', () => {
    expect(at({}, { polledAtMs: 5, failures: 3, isRequested: true })).toBeUndefined();
  });

  test('polls at once on a new leader, at the interval, and soon after a webhook', () => {
    const five = { everyMs: 5 * MINUTE };
    expect([at(five, {}), at({ webhookSecret: 'x' }, {})]).toEqual([0, 0]);
    expect(at(five, { polledAtMs: MINUTE })).toBe(6 * MINUTE);
    expect(at(five, { polledAtMs: MINUTE, isRequested: true })).toBeLessThan(MINUTE + 10_000);
    expect(at({ webhookSecret: 'x' }, { polledAtMs: MINUTE })).toBeUndefined();
  });

  test('backs off after failures, up to 15 minutes or the poll interval', () => {
    const waits = [1, 2, 5, 50].map(
      (failures) => at({ webhookSecret: 'x' }, { polledAtMs: 0, failures })! / MINUTE,
    );
    expect(waits).toEqual([1, 2, 15, 15]);
    expect(at({ everyMs: 60 * MINUTE }, { polledAtMs: 0, failures: 1 })).toBe(60 * MINUTE);
  });
});

test.each([
  [
    "fatal: could not read Username for 'https://git.example': terminal prompts disabled",
    undefined,
    /requires authentication/,
  ],
  ["fatal: Authentication failed for 'https://git.example/shop.git/'", 'repo', /credentials in secret repo/],
  ['git@git.example: Permission denied (publickey).', 'repo', /credentials in secret repo/],
  [
    "fatal: unable to access 'x': Could not resolve host: git.example",
    undefined,
    /^manager m1 cannot resolve git\.example/,
  ],
  [
    "fatal: unable to access 'x': Failed to connect to git.example port 443",
    undefined,
    /manager m1 cannot connect to/,
  ],
  [
    "fatal: unable to access 'x': server certificate verification failed",
    undefined,
    /update-ca-certificates/,
  ],
  [
    "remote: Repository not found.\nfatal: repository 'x' not found",
    'repo',
    /repository not found on git\.example, or secret repo has no access to it/,
  ],
  [
    'Host key verification failed.\nfatal: Could not read from remote repository.',
    undefined,
    /--forget-host-key/,
  ],
  ['prlimit: failed to execute git: No such file or directory', undefined, /apt install git/],
  ['error: cannot run ssh: No such file or directory', undefined, /openssh-client/],
  [
    'remote: out of tea\nfatal: the remote end hung up',
    undefined,
    /could not read from git\.example: the remote end hung up$/,
  ],
])('turns %s into a message with a remedy', (stderr, secret, expected) => {
  const address = { protocol: 'https', host: 'git.example' } as const;
  expect(gitErrorMessage(stderr, { address, secret, hostname: 'm1' })).toMatch(expected);
});

test.each([
  ['fatal: Authentication failed', 'repo', 'secret'],
  ['git@git.example: Permission denied (publickey).', 'repo', 'secret'],
  ['fatal: could not read Username', undefined, 'address'],
  ["fatal: repository 'https://git.example/shpo' not found", 'repo', 'address'],
  ['Could not resolve host: git.exmaple', undefined, 'address'],
  ['fatal: remote error: upload-pack: not our ref', undefined, 'ref'],
  ['error: No space left on device', undefined, undefined],
])('attributes %s to a field', (stderr, secret, field) => {
  const address = { protocol: 'https', host: 'git.example' } as const;
  expect(gitErrorField(stderr, { address, secret, hostname: 'm1' })).toBe(field);
});

test.each([
  ['https://bitbucket.org/team/shop.git', 'ATCTtoken', 'x-token-auth'],
  ['https://ann@bitbucket.org/team/shop.git', 'ATCTtoken', 'x-token-auth'],
  ['https://bitbucket.org/team/shop.git', 'ATATtoken', 'x-bitbucket-api-token-auth'],
  ['https://bitbucket.org/team/shop.git', 'ann:ATATtoken', 'ann'],
  ['https://gitlab.example/team/shop.git', 'deploy-1:gldt-token', 'deploy-1'],
  ['https://gitlab.example/team/shop.git', 'gldt-token', expect.stringContaining('store name:token')],
])('chooses the user name for %s and %s', (address, token, user) => {
  const read = readCredentials('repo', Buffer.from(token), unwrap(parseGitAddress(address)));
  expect(read.ok ? read.value.type === 'password' && read.value.user : read.error.message).toEqual(user);
});

test.each([
  ['Authentication failed', /try a secret with name:token$/],
  ['GnuTLS recv error (-110): The TLS connection was non-properly terminated.', /cannot connect to/],
  ['gnutls_handshake() failed: Error in the pull function.', /cannot connect to/],
  ['OpenSSL SSL_connect: SSL_ERROR_SYSCALL in connection to git.example:443', /cannot connect to/],
  ['SSL certificate problem: self-signed certificate', /does not trust/],
  ['server verification failed: certificate signer not trusted.', /does not trust/],
  ['The requested URL returned error: 404', /repository not found/],
])('identifies the cause of "%s"', (stderr, message) => {
  const address = { protocol: 'https', host: 'git.example' } as const;
  const question = { address, secret: 'repo', hostname: 'm1', isUserGuessed: true };
  expect(
    gitErrorMessage(`fatal: unable to access 'https://git.example/TLS.git/': ${stderr}`, question),
  ).toMatch(message);
});
