import type { Node } from '@skep/model';
import type { DataPathResult } from '@skep/wire';
import { expect, test } from 'vitest';

import { MiniCluster } from '../../loops/testing/mini-cluster.ts';
import { applyDataPathResult } from './data-path.ts';
import { registerNode } from './registration.ts';

const CLEAN = { silent: [], limited: [] };

function setUp() {
  const cluster = new MiniCluster();
  ['n1', 'n2', 'n3'].forEach((id) => cluster.addNode(id));
  const node = (id: string) => cluster.store.view().get('node', id) as Node;
  const report = (id: string, result: DataPathResult | undefined) => {
    cluster.run((tx) => {
      applyDataPathResult(tx, id, result);
    });
    return node(id);
  };
  return { cluster, node, report };
}

test('a silent peer is a failure only if it probes, and a repeated report writes nothing', () => {
  const { report } = setUp();
  const result = { silent: ['n2', 'n3'], limited: [] };
  expect(report('n1', result).status).not.toHaveProperty('conditions');
  report('n2', CLEAN);
  const failed = report('n1', result);
  expect(failed.status).toMatchObject({
    isDataPathProbed: true,
    conditions: [{ kind: 'dataPathBlocked', params: { peerIds: 'n2', port: '4789' } }],
  });
  expect(report('n1', result).version).toBe(failed.version);
  expect(report('n1', CLEAN).status).not.toHaveProperty('conditions');
  expect(report('n1', undefined).status).not.toHaveProperty('isDataPathProbed');
});

test.each([
  ['the same address', undefined, true],
  ['another address', '10.9.9.9', undefined],
])('a new session with %s', (_title, addr, expected) => {
  const { cluster, node, report } = setUp();
  const { description, status } = report('n1', CLEAN);
  const hello = { t: 'hello', v: 1, description: description! } as const;
  cluster.run((tx) => registerNode(tx, { nodeId: 'n1', hello, remoteAddress: addr ?? status.addr }));
  expect(node('n1').status.isDataPathProbed).toBe(expected);
});
