import { expect, test } from 'vitest';

import type { Node, Service } from '@skep/model';
import { explainReason } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';
import { Store } from '@skep/store';

import type { Denial, ServiceState } from '../check.ts';
import { checkNetworkPolicies } from './network-policies.ts';

test('sums the denials of all nodes, names the rule, and names no service of another project', () => {
  const from = (peer: string, count: number): Denial => ({
    serviceId: 'red--db',
    rule: 'allow-from',
    peer,
    port: '5432/tcp',
    count,
  });
  const denials = [
    from('red--job', 5),
    from('secret', 2),
    { ...from('fd00::1', 1), rule: 'allow-to' } as const,
  ];
  const { value } = new Store().plan(
    (tx) => {
      tx.create('project', { id: 'red', name: 'red' });
      const services = ['red--db', 'red--job'].map((name) => {
        const spec: Service['spec'] = { name, mode: { type: 'global' }, task: { container: { image: 'a' } } };
        return { service: tx.create('service', { id: name, spec, specVersion: 1 }) } as ServiceState;
      });
      const usage = {
        node: () => undefined,
        task: () => undefined,
        route: () => undefined,
        denials: () => denials,
      };
      return checkNetworkPolicies({ tx, services, usage, nodes: [{ id: 'n1' }, { id: 'n2' }] as Node[] });
    },
    { nowMs: 1 },
  );
  const reader = { texts: LANGUAGES.en, time: String };
  const lines = value.findings
    .map(({ reason }) => explainReason(reason, reader))
    .map(({ headline, next }) => `${headline} ${next}`);
  expect(lines).toEqual([
    expect.stringMatching(
      /allow-from denied .* from red--job to port 5432\/tcp .*count: 10.* add red--job:5432\/tcp /,
    ),
    expect.stringMatching(/from another project .*count: 4/),
    expect.stringMatching(/allow-to denied .* add \[fd00::1\]:5432\/tcp /),
  ]);
  expect(value.findings[0]?.affects).toMatchObject([{ name: 'red--job' }]);
  expect(JSON.stringify(value)).not.toContain('secret');
});
