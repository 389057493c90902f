import type { ServiceSpec } from '@skep/model';
import { PEER_DISCOVERY_LABEL } from '@skep/model/peer-discovery';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { resolveServiceSpec } from './service-spec.ts';

const labels = (value: string) => ({ [PEER_DISCOVERY_LABEL]: value });
const specOf = (value: string, target = 'backend'): ServiceSpec =>
  aSpec('db', { labels: labels(value), task: { container: { image: 'db' }, networks: [{ target }] } });

test.each([
  ['"yes" is not valid', specOf('yes')],
  ['needs an overlay network', specOf('true', 'host')],
  [
    'has no effect on a container',
    aSpec('db', { task: { container: { image: 'db', labels: labels('true') } } }),
  ],
])('rejects the label: %s', (message, spec) => {
  expect(() => resolveServiceSpec(new TestStore().view, spec)).toThrow(message);
});
