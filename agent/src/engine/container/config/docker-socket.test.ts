import { expect, test } from 'vitest';

import { bindSourceOf } from './docker-socket.ts';

const skepSocket = '/run/skep/docker.sock';

test.each([
  ['/var/run/docker.sock', skepSocket, false, skepSocket],
  ['/run/docker.sock', skepSocket, false, skepSocket],
  // Another engine owns the default socket.
  ['/var/run/docker.sock', skepSocket, true, '/var/run/docker.sock'],
  // The engine has no API socket.
  ['/var/run/docker.sock', undefined, false, '/var/run/docker.sock'],
  ['/srv/run/docker.sock', skepSocket, false, '/srv/run/docker.sock'],
  ['/var/run', skepSocket, false, '/var/run'],
])(
  'bind source %s, API socket %s, default socket exists: %s, resolves to %s',
  (source, apiSocket, isTaken, expected) => {
    expect(bindSourceOf(source, apiSocket, () => isTaken)).toBe(expected);
  },
);
