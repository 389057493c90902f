import { defined } from '@skep/kernel';
import { expect, test } from 'vitest';

import { evenPortsOf, meshLabelProblem } from './mesh-spread.ts';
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
  ['even', 8080, undefined],
  ['local', 8080, undefined],
  ['even', undefined, undefined],
  ['all', 8080, '"all" is not valid; use "even" or "local"'],
  ['even', 8081, 'the service does not publish port 8080 through the routing mesh; remove the label'],
])('the label "%s" with published port %s', (value, publishedPort, problem) => {
  const found = meshLabelProblem({ labels: { 'skep.mesh.8080': value }, ports: [port(publishedPort)] });
  expect(found).toEqual(problem === undefined ? undefined : { label: 'skep.mesh.8080', problem });
});
