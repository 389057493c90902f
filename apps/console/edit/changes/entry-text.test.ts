import { expect, test } from 'vitest';

import messages from '../../messages/en/changes.json' with { type: 'json' };
import { entryText } from './entry-text.ts';

const LABELS = new Map(Object.entries(messages.plan.fields));
const MOUNTS = 'task.container.mounts';
const DATA = { type: 'volume', source: 'data', target: '/data' };
const HTTP = { protocol: 'tcp', targetPort: 80, publishMode: 'ingress' };
const FILE = { name: 'key', uid: '0', gid: '0', mode: 0o444 };

test.each([
  [
    MOUNTS,
    [DATA, { type: 'bind', source: '/etc', target: '/host', readOnly: true }],
    'data:/data, /etc:/host:ro',
  ],
  [`${MOUNTS}[1]`, { ...DATA, volume: { noCopy: true } }, 'data:/data (Volume › No copy: yes)'],
  [
    MOUNTS,
    { type: 'tmpfs', target: '/tmp', tmpfs: { sizeBytes: 2 ** 26 } },
    '/tmp (Type: tmpfs, tmpfs › Size: 64 MiB)',
  ],
  [`${MOUNTS}[0].source`, 'data', 'data'],
  ['endpoint', { mode: 'vip', ports: [{ ...HTTP, publishedPort: 8080 }] }, 'Mode: vip, Ports: 8080:80'],
  [
    'task.resources',
    { limits: { nanoCpus: 5e8, memoryBytes: 2 ** 26 } },
    'CPU limit: 0.5 CPU, Memory limit: 64 MiB',
  ],
  [MOUNTS, undefined, ''],
  [MOUNTS, '***', '***'],
  ['endpoint.ports', [HTTP, { ...HTTP, publishedPort: 8080 }], '80, 8080:80'],
  [
    'endpoint.ports[0]',
    { ...HTTP, hostIp: '::1', protocol: 'udp', publishMode: 'host' },
    '[::1]::80/udp (Mode: host)',
  ],
  ['task.container.secrets', [{ secretName: 'key', file: FILE }], 'key'],
  [
    'task.container.secrets[0]',
    { secretName: 'tls', file: { ...FILE, mode: 0o400 }, version: 'tls.1' },
    'tls:key (File › Mode: 0400, Version: tls.1)',
  ],
  [
    'task.container.configs',
    [{ configName: 'key', file: FILE, content: 'ab12' }],
    'key (Content digest: ab12)',
  ],
  ['task.container.ulimits', [{ name: 'nofile', soft: 1024, hard: 4096 }], 'nofile=1024:4096'],
  ['task.networks', [{ target: 'front', aliases: ['web'] }], 'front (Aliases: web)'],
])('%s: formats %j as %s', (path, value, text) => {
  expect(entryText(path, value, (key) => LABELS.get(key))).toBe(text);
});
