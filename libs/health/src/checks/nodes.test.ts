import { expect, test } from 'vitest';

import { runSteps } from '@skep/kernel';
import type { Node } from '@skep/model';
import { Store } from '@skep/store';

import type { ClusterState, ServiceState } from '../check.ts';
import { checkNodes } from './nodes.ts';

/** Checks a node on which `ports` are reserved, with services that publish the given ports. */
function findingsOf(ports: string, published: Record<string, number[]>, kind = 'portReserved'): unknown[] {
  const node = {
    id: 'h1',
    spec: { availability: 'active' },
    status: { state: 'ready', conditions: [{ kind, params: { ports }, sinceMs: 1 }] },
  } as unknown as Node;
  const services = Object.entries(published).map(([name, numbers]) => ({
    service: {
      id: name,
      spec: { name },
      endpoint: { ports: numbers.map((publishedPort) => ({ publishedPort, protocol: 'tcp' })) },
    },
  })) as unknown as ServiceState[];
  const { value } = new Store().plan(
    (tx) => runSteps(checkNodes({ tx, nodes: [node], services } as unknown as ClusterState)),
    {
      nowMs: 1,
    },
  );
  return value.findings.map(({ key, reason, affects = [], alert }) => [
    key,
    reason.params['ports'],
    affects.map(({ name }) => name),
    alert !== false,
  ]);
}

test('the finding of a node affects the service that publishes its ports', () => {
  expect(findingsOf('22/tcp', { git: [22, 80], web: [443] })).toEqual([
    ['node:h1:node.portReserved', '22/tcp', ['git'], true],
  ]);
});

test("a service's finding names only its own ports, and the node has one alert", () => {
  expect(findingsOf('22/tcp, 2377/tcp', { git: [22], old: [2377], web: [443] })).toEqual([
    ['node:h1:node.portReserved', '22/tcp, 2377/tcp', [], true],
    ['node:h1:node.portReserved:git', '22/tcp', ['git'], false],
    ['node:h1:node.portReserved:old', '2377/tcp', ['old'], false],
  ]);
});

test('a failed garbage collection adds no alert to that about the disk', () => {
  expect(findingsOf('', {}, 'imageGcFailed')).toEqual([['node:h1:node.imageGcFailed', '', [], false]]);
});
