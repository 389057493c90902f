import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import {
  exportSteps,
  loadSteps,
  preparationSteps,
  resultStep,
  rewrittenStep,
  type ScrubScope,
  type ScrubStep,
} from './scrub-scripts.ts';

const ORIGINAL = `echo ann@real >data/users; echo ann@real >dumps/app.dump
echo ann@real >'uploads/id card'; printf 'logo\\000' >uploads/logo`;

/** Runs a scrub in a real shell, and returns the files of the new volumes. */
function seed(command: string, named: string[] = [], commands: object = {}): Record<string, string> {
  const root = mkdtempSync(join(tmpdir(), 'skep scrub-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const cwd = join(root, 'volumes');
  const create = (): void =>
    ['notes', 'result', 'volumes/data', 'volumes/dumps', 'volumes/uploads'].forEach((path) =>
      mkdirSync(join(root, path), { recursive: true }),
    );
  const shell = (script: string) => spawnSync('/bin/sh', ['-c', script], { cwd, encoding: 'utf8' });
  const run = ({ script }: Pick<ScrubStep, 'script'>): void => {
    const { status, stderr } = shell(script);
    if (status !== 0) {
      throw new Error(stderr);
    }
  };
  const scope: ScrubScope = {
    root,
    named,
    scrub: { service: 'db', command, ...commands },
    isScrubService: true,
    isImplicit: named.length === 0 && !('dump' in commands),
  };
  create();
  run({ script: ORIGINAL });
  // A new leader repeats the preparation after the command.
  [
    ...preparationSteps(scope),
    { script: command },
    ...preparationSteps(scope),
    ...exportSteps(scope),
  ].forEach(run);
  if (shell(resultStep(scope).script).status !== 0) {
    run(rewrittenStep(scope));
  }
  ['notes', 'volumes'].forEach((path) => rmSync(join(root, path), { recursive: true }));
  create();
  loadSteps(scope).forEach(run);
  const files = readdirSync(cwd, { recursive: true, encoding: 'utf8' }).filter((path) => path.includes('/'));
  return Object.fromEntries(files.map((path) => [path, readFileSync(join(cwd, path), 'utf8')]));
}

test('a named volume arrives with the files that the command has left, and the others stay empty', () => {
  expect(seed("rm 'uploads/id card'; echo new >uploads/note; echo x >data/users", ['uploads'])).toEqual({
    'uploads/logo': 'logo\0',
    'uploads/note': 'new\n',
  });
});

test('without a database or a name, only a volume whose files were all rewritten arrives', () => {
  expect(seed("echo x >data/users; echo x >'uploads/id card'")).toEqual({ 'data/users': 'x\n' });
});

test.each([
  ['changes nothing', 'true'],
  ['appends to a log', 'echo DEL ann >>data/users'],
  ['changes a binary file', "printf 'x\\000' | dd of=data/users conv=notrunc"],
  ['leaves a new file, which could be a log', 'rm data/users; echo ann@real >data/log'],
])('rejects a command that %s', (_, command) => {
  expect(() => seed(command)).toThrow(/found neither PostgreSQL.*--scrub-dump/);
});

test.each(['echo DEL ann >>data/users', "printf 'x\\000' | dd of=data/users conv=notrunc"])(
  'rejects a named volume after %s',
  (command) => {
    expect(() => seed(command, ['data'])).toThrow(/users in volume data was changed in place/);
  },
);

test('own commands carry the data of another database', () => {
  const commands = { dump: "tail -n 1 'data/users'", load: 'cat >data/users' };
  expect(seed('echo x >>data/users', [], commands)).toEqual({ 'data/users': 'x\n' });
  expect(() => seed('true', [], { ...commands, dump: 'true' })).toThrow('wrote nothing');
  expect(() => seed('true', [], { ...commands, dump: 'echo half; false' })).toThrow();
});

test.each([
  ['the scrub service', { isScrubService: true, named: [] }, true],
  ['a dependency with a named volume', { isScrubService: false, named: ['data'] }, true],
  ['a dependency', { isScrubService: false, named: [] }, false],
  ['a dependency with another named volume', { isScrubService: false, named: ['uploads'] }, false],
])('the database of %s is dumped: %j gives %s', (_, selection, isDumped) => {
  const root = mkdtempSync(join(tmpdir(), 'skep-scrub-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  ['bin', 'notes', 'result', 'volumes/data', 'volumes/uploads'].forEach((path) =>
    mkdirSync(join(root, path), { recursive: true }),
  );
  writeFileSync(join(root, 'volumes/data/ibdata1'), '');
  writeFileSync(join(root, 'bin/mariadb'), '#!/bin/sh\necho 0', { mode: 0o755 });
  writeFileSync(join(root, 'bin/mariadb-dump'), '#!/bin/sh\necho ann@real', { mode: 0o755 });
  const scope = { root, scrub: { service: 'web', command: 'true' }, isImplicit: false, ...selection };
  for (const { script } of [...preparationSteps(scope), ...exportSteps(scope)]) {
    execFileSync('/bin/sh', ['-c', script], { env: { PATH: `${root}/bin:/usr/bin:/bin` } });
  }
  expect(readdirSync(join(root, 'result')).includes('mysql.sql')).toBe(isDumped);
});
