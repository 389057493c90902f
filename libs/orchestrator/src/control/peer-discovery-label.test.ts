import { expect, test } from 'vitest';

import { PEER_DISCOVERY_LABEL, levelOf, type Service, type ServiceSpec } from '@skep/model';

import { demandOf } from '../scheduler/demand.ts';
import { TestStore, aSpec } from '../testing/test-store.ts';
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

test.each([
  ['true', levelOf('peerDiscovery')],
  ['false', 0],
])('the value %s needs agents of level %i', (value, level) => {
  const spec = specOf(value);
  expect(demandOf(new TestStore().view, { id: 's', spec } as Service, { spec: spec.task }).sessionLevel).toBe(
    level,
  );
});
