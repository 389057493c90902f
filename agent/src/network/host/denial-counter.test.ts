import type { WirePolicy } from '@skep/wire';
import { expect, test } from 'vitest';

import { ServiceDirectory } from '../state/service-directory.ts';
import { completeUpdate } from '../state/state.ts';
import { SAMPLE_CLUSTER, sampleAttachment, sampleContainer } from '../testing/sample-cluster.ts';
import { DenialCounter } from './denial-counter.ts';

const directory = new ServiceDirectory();
directory.apply(completeUpdate(SAMPLE_CLUSTER));

const containers = new Map([
  ['c', sampleContainer('c', [sampleAttachment('c', 'front', '10.0.1.9')], { serviceId: 's' })],
]);

function reporter() {
  const counter = new DenialCounter();
  return (packets: number[], nowMs = 0, allowTo: WirePolicy['allowTo'] = []) => {
    const flows = packets.map((count, port) => ({
      rule: 'allow-to' as const,
      source: '10.0.1.9',
      destination: '192.0.2.1',
      port: `${port}/tcp`,
      packets: count,
    }));
    const isolation = {
      projects: [],
      olderNodes: [],
      nodeAddresses: {},
      proxyPorts: [],
      hostPorts: [],
      policies: [{ serviceId: 's', allowTo }],
    };
    const { totals, recent } = counter.update(
      flows,
      { containers, directory, cluster: { ...SAMPLE_CLUSTER, isolation } },
      nowMs,
    );
    return [totals.get('c'), recent.map(({ count }) => count)];
  };
}

test("a total outlasts the kernel's counters, and a denial ends with time or a new policy", () => {
  const report = reporter();
  expect([report([3]), report([5]), report([1]), report([])]).toEqual([
    [3, [3]],
    [5, [5]],
    [6, [6]],
    [6, [6]],
  ]);
  expect(report([], 301_000)).toEqual([6, []]);
  expect([report([1]), report([2], 0, [{}])]).toEqual([
    [7, [1]],
    [8, []],
  ]);
});

test('a port scan is counted in full, and reported in part', () => {
  expect(reporter()([...Array<number>(99).fill(1), 7])).toEqual([106, [...Array<number>(19).fill(1), 7]]);
});
