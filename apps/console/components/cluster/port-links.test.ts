import { expect, test } from 'vitest';

import { portLink } from './port-links.ts';

const PORT = { publishedPort: 8080, targetPort: 80, protocol: 'tcp', publishMode: 'ingress' } as const;

test.each([
  [{}, 'http://skep.example:8080'],
  [{ targetPort: 443 }, 'https://skep.example:8080'],
  [{ publishMode: 'host' }, 'http://[fd00::2]:8080'],
  [{ publishMode: 'host', hostIp: '10.0.0.5' }, 'http://10.0.0.5:8080'],
  [{ publishMode: 'host', hostIp: '127.0.0.1' }, undefined],
  [{ publishMode: 'host', publishedPort: 0 }, undefined],
  [{ protocol: 'udp' }, undefined],
  [{ targetPort: 5432 }, undefined],
  [{ publishedPort: 5432 }, 'http://skep.example:5432'],
] as const)('the link of a port with %j is %s', (part, url) => {
  expect(portLink({ ...PORT, ...part }, { ingress: 'skep.example', task: 'fd00::2' }).url).toBe(url);
});
