import { expect, test } from 'vitest';

import type { Node, PortConfig } from '@skep/model';

import { servicePortConflict } from './port-conflicts.ts';
import { conditionReasons } from './problems.ts';

const node = (id: string, state: string, ports: string): Node =>
  ({
    id,
    spec: {},
    description: { hostname: id },
    status: { state, conditions: [{ kind: 'portConflict', params: { ports }, sinceMs: 1 }] },
  }) as unknown as Node;

test("reports only conflicts with the service's mesh ports, on ready nodes", () => {
  const ports: PortConfig[] = [
    { protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'ingress' },
    { protocol: 'tcp', targetPort: 22, publishedPort: 22, publishMode: 'host' },
  ];
  const nodes = [
    node('h1', 'ready', '22/tcp, 80/tcp'),
    node('h2', 'ready', '80/udp, 8080/tcp'),
    node('h3', 'down', '80/tcp'),
  ];
  const conflicts = nodes
    .flatMap(conditionReasons)
    .flatMap(
      (reason) => servicePortConflict({ endpoint: { mode: 'vip', ports, virtualIps: [] } }, reason) ?? [],
    );
  expect(conflicts).toMatchObject([{ code: 'node.portConflict', params: { node: 'h1', ports: '80/tcp' } }]);
});
