import { expect, test } from 'vitest';

import { createProject } from '../../admin/projects/projects.ts';
import { createNetwork } from '../../features/networks/network.ts';
import { TestStore } from '../../testing/test-store.ts';

test.each([
  ['red--back', '10.9.0.0/24 of network red--front'],
  ['back', 'a network of another project'],
])('the overlap error for %s names %s', (name, owner) => {
  const store = new TestStore();
  const ipam = { configs: [{ subnet: '10.9.0.0/24' }] };
  store.run((tx) => createProject(tx, { name: 'red' }));
  store.run((tx) => createNetwork(tx, { name: 'red--front', ipam }, store));
  expect(store.errorOf((tx) => createNetwork(tx, { name, ipam }, store))).toContain(`overlaps ${owner};`);
});
