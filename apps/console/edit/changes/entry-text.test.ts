import { expect, test } from 'vitest';

import { entryText } from './entry-text.ts';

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
  [`${MOUNTS}[1]`, { ...DATA, volume: { noCopy: true } }, 'data:/data (volume.noCopy=true)'],
  [
    MOUNTS,
    { type: 'tmpfs', target: '/tmp', tmpfs: { sizeBytes: 2 ** 26 } },
    '/tmp (type=tmpfs tmpfs.size=64M)',
  ],
  [`${MOUNTS}[0].source`, 'data', 'data'],
  ['endpoint', { mode: 'vip', ports: [{ ...HTTP, publishedPort: 8080 }] }, 'mode=vip ports=8080:80'],
  [
    'task.resources',
    { limits: { nanoCpus: 5e8, memoryBytes: 2 ** 26 } },
    'limits.cpus=0.5 limits.memory=64M',
  ],
  [MOUNTS, undefined, ''],
  [MOUNTS, '***', '***'],
  ['endpoint.ports', [HTTP, { ...HTTP, publishedPort: 8080 }], '80, 8080:80'],
  [
    'endpoint.ports[0]',
    { ...HTTP, hostIp: '::1', protocol: 'udp', publishMode: 'host' },
    '[::1]::80/udp (mode=host)',
  ],
  ['task.container.secrets', [{ secretName: 'key', file: FILE }], 'key'],
  [
    'task.container.secrets[0]',
    { secretName: 'tls', file: { ...FILE, mode: 0o400 }, version: 'tls.1' },
    'tls:key (mode=0400 version=tls.1)',
  ],
  ['task.container.configs', [{ configName: 'key', file: FILE, content: 'ab12' }], 'key (content=ab12)'],
  ['task.container.ulimits', [{ name: 'nofile', soft: 1024, hard: 4096 }], 'nofile=1024:4096'],
  ['task.networks', [{ target: 'front', aliases: ['web'] }], 'front (aliases=["web"])'],
])('%s: formats %j as %s', (path, value, text) => {
  expect(entryText(path, value)).toBe(text);
});
