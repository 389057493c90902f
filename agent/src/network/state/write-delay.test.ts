import { expect, test } from 'vitest';

import { present } from '@skep/kernel';

import { SAMPLE_INPUT } from '../testing/sample-cluster.ts';
import { writeDelayMs } from './write-delay.ts';

const cluster = present(SAMPLE_INPUT.cluster, 'the sample cluster');

test.each([
  [3, 200],
  [5000, 500],
  [200_000, 10_000],
])('a state of %d endpoints is written after %d ms', (length, delayMs) => {
  const endpoints = Array.from({ length }, () => present(cluster.endpoints[0], 'an endpoint'));
  expect(writeDelayMs({ ...cluster, peers: [], services: [], endpoints })).toBe(delayMs);
});
