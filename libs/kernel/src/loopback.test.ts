import { expect, test } from 'vitest';

import { isLoopbackHost } from './loopback.ts';

test('every spelling of the local host is recognized, and nothing else', () => {
  const local =
    '127.0.0.1 127.9.8.7 127.1 2130706433 0x7f000001 0177.0.0.1 0 0.0.0.0 ::1 [::1] [::] 0:0:0:0:0:0:0:1 ' +
    '::ffff:127.0.0.1 [::ffff:0.0.0.0] localhost LOCALHOST localhost. app.localhost %31%32%37.0.0.1';
  const other = '10.0.0.1 128.0.0.1 127.0.0.1.example notlocalhost localhost.example ::2 ::ffff:10.0.0.1';
  expect(local.split(' ').filter((host) => !isLoopbackHost(host))).toEqual([]);
  expect(other.split(' ').filter(isLoopbackHost)).toEqual([]);
});
