import { expect, test } from 'vitest';

import { bindSourceOf } from './docker-socket.ts';

const skepSocket = '/run/skep/docker.sock';

test.each([
  ['/var/run/docker.sock', skepSocket, skepSocket],
  ['/run/docker.sock', skepSocket, skepSocket],
  // The engine has no API socket.
  ['/var/run/docker.sock', undefined, '/var/run/docker.sock'],
  ['/srv/run/docker.sock', skepSocket, '/srv/run/docker.sock'],
  ['/var/run', skepSocket, '/var/run'],
])('bind source %s with API socket %s resolves to %s', (source, apiSocket, expected) => {
  expect(bindSourceOf(source, apiSocket)).toBe(expected);
});
