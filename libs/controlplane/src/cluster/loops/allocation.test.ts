import { createNetwork } from '@skep/orchestrator/features/networks/network';
import { scaleService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { deploy, setUp } from './testing/cluster-helpers.ts';
import { headlineOf } from './testing/headline.ts';
import { aSpec } from './testing/mini-cluster.ts';

test('a full subnet is the reason of its services, and a free address goes to a missing VIP first', () => {
  const cluster = setUp();
  cluster.run((tx) =>
    createNetwork(tx, { name: 'small', ipam: { configs: [{ subnet: '10.9.0.0/29' }] } }, cluster),
  );
  const task = { container: { image: 'good:1' }, networks: [{ target: 'small' }] };
  const web = deploy(cluster, aSpec('web', 6, { task }));
  cluster.pass(20_000);
  expect(headlineOf(cluster, web)).toBe(
    '2 of its tasks cannot start. Network small has no free IP addresses.',
  );

  const api = deploy(cluster, aSpec('api', 1, { task }));
  cluster.run((tx) => scaleService(tx, { service: web, replicas: 3 }));
  cluster.pass(20_000);
  expect(cluster.store.view().get('service', api)?.endpoint?.virtualIps).toHaveLength(1);
  expect(headlineOf(cluster, api)).toContain('no free IP addresses');

  cluster.run((tx) => scaleService(tx, { service: web, replicas: 2 }));
  cluster.pass(20_000);
  expect([cluster.running(api).length, headlineOf(cluster, api)]).toEqual([1, undefined]);
});

test('a service waits with a reason until a dynamic port is free', () => {
  const cluster = setUp();
  const reserve = (range: string) =>
    cluster.run((tx) => tx.patch('cluster', tx.cluster()!.id, { reservedPorts: [range] }));
  reserve('30000-32767');
  const id = deploy(
    cluster,
    aSpec('web', 1, { endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' }] } }),
  );
  cluster.pass(20_000);
  expect(headlineOf(cluster, id)).toContain('No port is free');
  expect(cluster.tasks(id)[0]?.status.message).toBe('waiting for port allocation');
  reserve('30001-32767');
  cluster.pass(20_000);
  expect([cluster.running(id).length, headlineOf(cluster, id)]).toEqual([1, undefined]);
});

test('a tick of a scheduled job does not start a task that waits for a port', () => {
  const cluster = setUp();
  cluster.run((tx) => tx.patch('cluster', tx.cluster()!.id, { reservedPorts: ['30000-32767'] }));
  const id = deploy(
    cluster,
    aSpec('job', 1, {
      labels: { 'skep.schedule': '* * * * *' },
      mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
      endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' }] },
    }),
  );
  cluster.pass(70_000);
  // A new leader retries all waiting tasks, in the pass that also records the tick.
  cluster.loops.stop();
  cluster.pass(60_000);
  cluster.loops.start();
  cluster.pass(1000);
  expect(cluster.tasks(id).map(({ status }) => status.reason?.code)).toEqual(['sched.portRange']);
});
