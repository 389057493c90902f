import { expect, test } from 'vitest';

import { parseSshAddress, renderSshAddress } from './ssh-address.ts';

test.each([
  ['ssh://h1', { host: 'h1' }],
  ['ssh://root@10.0.0.2', { user: 'root', host: '10.0.0.2' }],
  ['ssh://ada@h1.example.org:2222', { user: 'ada', host: 'h1.example.org', port: 2222 }],
  ['ssh://root@[fd00::2]:22', { user: 'root', host: 'fd00::2', port: 22 }],
])('round-trips %s', (text, address) => {
  expect(parseSshAddress(text)).toEqual(address);
  expect(renderSshAddress(address)).toBe(text);
});

test.each([
  ['root@h1', /prefix is missing/],
  ['ssh://', /host is missing/],
  ['ssh://root:secret@h1', /password/],
  ['ssh://-oProxyCommand=x', /invalid host/],
  ['ssh://-l@h1', /invalid user/],
  ['ssh://h1:0', /invalid port/],
  ['ssh://h1:ssh', /invalid port/],
  ['ssh://h1/srv', /unexpected text after the host/],
])('rejects %s', (text, message) => {
  expect(() => parseSshAddress(text)).toThrow(message);
});
