import { expect, test, vi } from 'vitest';

import { MiniCluster } from '../loops/testing/mini-cluster.ts';
import { isNeeded, neededImages } from './needed-images.ts';
import { anImage } from './testing/copies.ts';

test.each([3, 60])('after a deployment, only its revision is decoded, with %i stacks', (count) => {
  const cluster = new MiniCluster();
  const deploy = (name: string): void => {
    const copies = [{ revision: 1, packed: `image: app:1@sha256:${name}\n`, payloads: {} }];
    cluster.run((tx) =>
      tx.create('stack', {
        id: name,
        name,
        revision: 1,
        deployedBy: 'ada',
        releases: { history: [], good: [] },
        copies,
      }),
    );
  };
  Array.from({ length: count }, (_, index) => `s${String(index)}`).forEach(deploy);
  const cache = new WeakMap<object, string>();
  neededImages(cluster.store.view(), (packed) => packed, cache);

  deploy('new');
  const readCopy = vi.fn((packed: string) => packed);
  const needs = neededImages(cluster.store.view(), readCopy, cache);
  expect(readCopy).toHaveBeenCalledOnce();
  const isPulledNeeded = (digest: string): boolean =>
    isNeeded(needs, anImage('a', { digests: [`docker.io/library/app@sha256:${digest}`] }));
  expect(['s1', 'new', 'other'].map(isPulledNeeded)).toEqual([true, true, false]);
});
