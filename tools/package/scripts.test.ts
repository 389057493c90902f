import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, onTestFinished, test } from 'vitest';

import { fillScript, unitNames } from './scripts.ts';

const FOLDER = fileURLToPath(new URL('../../packaging/scripts/', import.meta.url));
const read = (name: string): string => readFileSync(FOLDER + name, 'utf8');

test('enables only units with an [Install] section, and ignores templates', () => {
  const installed = '[Unit]\n[Install]\nWantedBy=multi-user.target\n';
  const names = unitNames({
    'b.socket': installed,
    'a.service': installed,
    'c.service': '[Unit]\n',
    'd@.service': installed,
  });
  expect(names).toEqual({
    all: ['a.service', 'b.socket', 'c.service'],
    enabled: ['a.service', 'b.socket'],
  });
});

const UNITS = { all: ['a.service', 'b.socket', 'c.service'], enabled: ['a.service', 'b.socket'] };

test('every expanded script is valid shell without placeholders', () => {
  for (const name of readdirSync(FOLDER).filter((one) => one !== 'host.sh')) {
    const text = fillScript(read(name), read('host.sh'), UNITS, { VERSION: '1.2.3', MACHINE: 'x86_64' });
    expect(text).toContain('ENABLED="a.service b.socket"');
    expect(text).toContain('RESTARTED="a.service"');
    expect(text).toContain('ALL="a.service b.socket c.service"');
    expect(text).not.toMatch(/@[A-Za-z.]+@/);
    expect(spawnSync('sh', ['-n'], { input: text, encoding: 'utf8' })).toMatchObject({
      status: 0,
      stderr: '',
    });
  }
});

test('rejects a placeholder without a value', () => {
  expect(() => fillScript('@MACHINE@', '', UNITS)).toThrow('@MACHINE@ has no value');
});

test.each([
  ['dpkg', 'skep', ['deb-systemd-helper enable a.service', 'deb-systemd-invoke start a.service b.socket']],
  ['install.sh', '', ['systemctl enable --quiet a.service', 'systemctl start a.service b.socket']],
])('enables and starts the units on Debian when %s installs', (_, DPKG_MAINTSCRIPT_PACKAGE, expected) => {
  const bin = mkdtempSync(join(tmpdir(), 'skep-scripts-'));
  onTestFinished(() => rmSync(bin, { recursive: true }));
  for (const name of ['systemctl', 'deb-systemd-helper', 'deb-systemd-invoke']) {
    writeFileSync(join(bin, name), `#!/bin/sh\necho ${name} "$@" >&2\n`, { mode: 0o755 });
  }
  const input = fillScript(
    '# @host.sh@\nhas_systemd() { true; }\nstart_units first\n',
    read('host.sh'),
    UNITS,
  );
  const env = { PATH: bin, DPKG_MAINTSCRIPT_PACKAGE };
  const { stderr } = spawnSync('/bin/sh', { input, env, encoding: 'utf8' });
  expect(stderr.split('\n')).toEqual(expect.arrayContaining(expected));
});
