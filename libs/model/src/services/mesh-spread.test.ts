import { defined } from '@skep/kernel';
import { expect, test } from 'vitest';

import { evenPortsOf, unpublishedMeshPort } from './mesh-spread.ts';
import type { PortConfig } from './service.ts';

const port = (publishedPort: number | undefined, overrides: Partial<PortConfig> = {}): PortConfig =>
  defined({
    protocol: 'tcp',
    targetPort: 80,
    publishMode: 'ingress',
    publishedPort,
    ...overrides,
  });

test('returns each ingress port that is labelled even once, for all protocols', () => {
  const ports = [
    port(53),
    port(53, { protocol: 'udp' }),
    port(80),
    port(443),
    port(9000, { publishMode: 'host' }),
  ];
  const labels = { 'skep.mesh.53': 'even', 'skep.mesh.80': 'local', 'skep.mesh.9000': 'even', other: 'even' };
  expect(evenPortsOf({ labels, ports })).toEqual([53]);
  expect(evenPortsOf({ ports })).toEqual([]);
});

test.each([
  [8080, undefined],
  [undefined, undefined],
  [8081, '8080'],
])('with the published port %s, the unpublished port is %s', (published, expected) => {
  expect(unpublishedMeshPort({ labels: { 'skep.mesh.8080': 'even' }, ports: [port(published)] })).toBe(
    expected,
  );
});
