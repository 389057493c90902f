import { expect, test } from 'vitest';

import { type Node, type ProjectQuota } from '@skep/model';

import { admitBuild } from './build-quota.ts';

const nodeOf = (id: string): Node => ({
  ...{ id, version: 1, createdAtMs: 0, updatedAtMs: 0 },
  spec: { role: 'worker', availability: 'active' },
  status: { state: 'ready', addr: '' },
  description: {
    hostname: id,
    platform: { os: 'linux', architecture: 'x86_64' },
    resources: { nanoCpus: 1e9, memoryBytes: 1e9 },
    engine: { version: '1' },
  },
});
const nodes = [nodeOf('a'), nodeOf('b')];

const admit = (quota: ProjectQuota, node?: Node, timeoutMs?: number): ReturnType<typeof admitBuild> =>
  admitBuild({ project: 'team', quota, nodes, node, timeoutMs, platform: undefined });

test('a build gets the limits and a node of its project', () => {
  expect(
    admit({
      nodeConstraints: ['node.id==b'],
      registries: ['local'],
      builds: { nanoCpus: 1e9, timeoutMs: 5000 },
    }),
  ).toEqual({
    node: nodes[1],
    timeoutMs: 5000,
    limits: { project: 'team', nanoCpus: 1e9 },
  });
});

test.each<[string, Parameters<typeof admit>]>([
  ['allows no builds', [{ builds: { concurrent: 0 } }]],
  ['only images from registries', [{ registries: ['docker.io'] }]],
  ['only images from registries', [{ signingKeys: ['key'] }]],
  ['set at most 5s', [{ builds: { timeoutMs: 5000 } }, undefined, 6000]],
  ['may build only on', [{ nodeConstraints: ['node.id==b'] }, nodes[0]]],
])('a build is rejected with "%s"', (message, request) => {
  expect(() => admit(...request)).toThrow(message);
});
