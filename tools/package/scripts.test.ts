import { spawnSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { expect, test } from 'vitest';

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
