import { expect, test } from 'vitest';

import { daemonOf, parseListeningSockets } from './host-listeners.ts';

test.each([
  ['0.0.0.0', '0.0.0.0'],
  ['[::]', '::'],
  ['*', undefined],
  ['127.0.0.53%lo', '127.0.0.53'],
  ['[fe80::1]%eth0', 'fe80::1'],
  ['[::ffff:127.0.0.1]', '127.0.0.1'],
])('parses a socket on %s', (host, address) => {
  const listing = `tcp LISTEN 0  128  ${host}:22  *:* users:(("sshd",pid=7,fd=3),("systemd",pid=1,fd=9))\nudp UNCONN 0 0 ${host}:53 *:*\n`;
  expect(parseListeningSockets(listing)).toEqual([
    { protocol: 'tcp', port: 22, address, owner: { name: 'sshd', pid: 7 } },
    { protocol: 'udp', port: 53, address },
  ]);
});

test.each([
  ['sshd', 'sshd: /usr/sbin/sshd -D [listener] 0 of 10-100 startups', 'ssh'],
  ['sshd', '/usr/sbin/sshd\0-D', 'ssh'],
  ['sshd', 'sshd: alice@pts/0', 'other'],
  ['docker-proxy', '/usr/bin/docker-proxy', undefined],
])('%s with the command line %j is %s', (name, commandLine, expected) => {
  expect(daemonOf(name, commandLine)).toBe(expected);
});
