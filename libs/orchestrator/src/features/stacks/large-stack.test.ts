import { expect, test, vi } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { STACK_LABEL, deployStack } from './stack.ts';

type Variant = (index: number) => Partial<ServiceSpec>;

const publishing =
  (publishMode: 'ingress' | 'host'): Variant =>
  (index) => ({
    endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 1000 + index, publishMode }] },
  });

/** Returns how often the first deploy and an update of a stack scan a table. */
function scansOf(length: number, variant: Variant): number[] {
  const store = new TestStore();
  return ['app:1', 'app:2'].map((image) => {
    const services = Array.from({ length }, (_, index) => {
      const { labels, ...rest } = variant(index);
      return aSpec(`s${String(index)}`, {
        ...rest,
        labels: { ...labels, [STACK_LABEL]: 'demo' },
        task: { container: { image } },
      });
    });
    const input = { name: 'demo', networks: [], secrets: [], configs: [], services, deployedBy: 'ann' };
    return store.run((tx) => {
      const list = vi.spyOn(tx, 'list');
      deployStack(tx, { ...input, prune: true }, store);
      return list.mock.calls.filter(([kind]) => kind === 'service' || kind === 'task').length;
    });
  });
}

test.each<[string, Variant]>([
  ['no ports', () => ({})],
  ['ingress ports', publishing('ingress')],
  ['host ports', publishing('host')],
  ['domains', (index) => ({ labels: { 'skep.domain': `s${String(index)}.example.com` } })],
])('a deploy does not scan all services for each service with %s', (_name, variant) => {
  expect(scansOf(20, variant)).toEqual(scansOf(2, variant));
});
