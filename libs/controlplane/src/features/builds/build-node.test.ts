import { expect, test } from 'vitest';

import { type Node } from '@skep/model';

import { assertCanBuild, chooseBuildNode } from './build-node.ts';

interface Traits extends Partial<Node['spec']> {
  readonly cpus?: number;
  readonly architecture?: string;
  readonly state?: Node['status']['state'];
}

function nodeOf(id: string, traits: Traits = {}): Node {
  const { cpus = 2, architecture = 'x86_64', state = 'ready', ...spec } = traits;
  const description: Node['description'] = {
    hostname: id,
    platform: { os: 'linux', architecture },
    resources: { nanoCpus: cpus * 1e9, memoryBytes: 0 },
    engine: { version: '' },
  };
  return {
    id,
    spec: { role: 'worker', availability: 'active', ...spec },
    status: { state, addr: '' },
    description,
  } as Node;
}

const labels = { 'skep.builder': 'true' };

test.each<[string, Traits, Traits]>([
  ['has more CPUs', {}, { cpus: 4, role: 'manager' }],
  ['is a worker', { role: 'manager' }, {}],
  ['has the label, even if it is drained', { cpus: 8 }, { labels, availability: 'drain' }],
  ['is active', { availability: 'pause' }, {}],
  ['is ready', { state: 'down' }, {}],
  ['has the requested platform', { cpus: 8 }, { architecture: 'aarch64' }],
])('prefers the node that %s', (_name, a, b) => {
  expect(chooseBuildNode([nodeOf('a', a), nodeOf('b', b)], 'linux/arm64').id).toBe('b');
});

test('the choice does not depend on the order of equal nodes', () => {
  expect(chooseBuildNode([nodeOf('b'), nodeOf('a')]).id).toBe('a');
});

test('does not fall back to other nodes while the labelled one is down', () => {
  expect(() => chooseBuildNode([nodeOf('a'), nodeOf('b', { labels, state: 'down' })])).toThrow(
    'no node with the label skep.builder=true can build: node b is down',
  );
});

test('rejects a node that is down', () => {
  expect(() => assertCanBuild(nodeOf('a', { state: 'down' }))).toThrow('node a is down');
});
