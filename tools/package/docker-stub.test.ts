import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from 'vitest';

const root = mkdtempSync(join(tmpdir(), 'skep-stub-'));
const [first, copy, real] = ['first', 'copy', 'real'].map((name) => join(root, name)) as [
  string,
  string,
  string,
];
[first, copy, real].forEach((directory) => mkdirSync(directory));
for (const directory of [first, copy]) {
  copyFileSync(new URL('../../packaging/libexec/docker', import.meta.url), join(directory, 'docker'));
}
['head', 'grep'].forEach((name) => symlinkSync(`/usr/bin/${name}`, join(first, name)));
writeFileSync(join(first, 'swarm'), '#!/bin/sh\necho swarm "$@"\n', { mode: 0o755 });
writeFileSync(join(real, 'docker'), '#!/bin/sh\necho real "$@"\n', { mode: 0o755 });

afterAll(() => rmSync(root, { recursive: true }));

function stub(args: string, ...path: readonly string[]): ReturnType<typeof spawnSync> {
  const env = { PATH: [first, copy, ...path].join(':') };
  return spawnSync(join(first, 'docker'), args.split(' '), { env, encoding: 'utf8' });
}

test.each([
  ['system dial-stdio', '/run/skep/docker.sock'],
  ['--host unix:///run/a.sock system dial-stdio', '/run/a.sock'],
  ['--host=unix:///run/a.sock system dial-stdio', '/run/a.sock'],
])('relays "docker %s"', (args, socket) => {
  expect(stub(args).stdout).toBe(`swarm docker dial-stdio --socket ${socket}\n`);
});

test.each(['ps', '--host'])('explains that "docker %s" needs the real CLI', (args) => {
  expect(stub(args)).toMatchObject({ status: 127, stderr: expect.stringContaining('not installed') });
});

test('never hides a real CLI that comes later in PATH', () => {
  expect(stub('system dial-stdio', real).stdout).toBe('real system dial-stdio\n');
});
