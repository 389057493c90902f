import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { configuredSsh } from './ssh-config.ts';

const units = (socket: string, service: string): string =>
  `Listen=[::]:2200 (Stream)\nId=ssh.socket\nUnitFileState=${socket}\n\nId=ssh.service\nUnitFileState=${service}\n`;
const SERVICE = units('disabled', 'enabled');

test.each<[string, string, Record<string, string>, string[]]>([
  ['the default port', SERVICE, { sshd_config: '#Port 23' }, ['* 22']],
  [
    'included files',
    SERVICE,
    { sshd_config: 'Include "*.conf" absent\n port=23 # old', 'a.conf': 'Port 24\nInclude sshd_config' },
    ['* 24', '* 23'],
  ],
  [
    'listen addresses',
    SERVICE,
    { sshd_config: 'ListenAddress 10.0.0.1\nListenAddress [::1]:24\nPort 23' },
    ['10.0.0.1 23', '::1 24'],
  ],
  ['socket activation', units('enabled', 'disabled'), { sshd_config: 'Port 22' }, ['* 2200']],
  ['a disabled server', units('disabled', 'masked'), { sshd_config: 'Port 22' }, []],
  ["Debian's marker file", SERVICE, { sshd_not_to_be_run: '' }, []],
])('%s', async (_title, listing, files, expected) => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-ssh-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  Object.entries(files).forEach(([name, text]) => writeFileSync(join(directory, name), text));
  const found = await configuredSsh(listing, directory);
  expect(found.map(({ address = '*', port }) => `${address} ${String(port)}`)).toEqual(expected);
});
