import { SESSION_LEVEL, Task, type Service } from '@skep/model';
import { expect, test } from 'vitest';

import { toWireNetwork, toWireService, toWireTask } from './wire-objects.ts';

const meta = { id: 'a', version: 1, createdAtMs: 0, updatedAtMs: 0 };
const ports = [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' } as const];

test('omits the fields that older agents would reject', () => {
  const service: Service = {
    ...meta,
    spec: {
      name: 'web',
      labels: { 'skep.mesh.8080': 'even' },
      task: { container: { image: 'web' } },
      mode: { type: 'replicated', replicas: 1 },
    },
    specVersion: 1,
    endpoint: { mode: 'vip', ports, virtualIps: [] },
  };
  const networkIds = new Set<string>();
  expect(toWireService(service, { networkIds, sessionLevel: SESSION_LEVEL })).toMatchObject({
    evenPorts: [8080],
  });
  expect(toWireService(service, { networkIds, sessionLevel: 0 })).not.toHaveProperty('evenPorts');
  const moving: Service = {
    ...service,
    endpoint: { ...service.endpoint!, ports: [{ ...ports[0]!, publishMode: 'host' }, ...ports] },
  };
  expect(toWireService(moving, { networkIds, sessionLevel: SESSION_LEVEL })?.ingressPorts).toEqual(ports);
  expect(toWireService(moving, { networkIds, sessionLevel: 9 })).toBeUndefined();
  const task: Task = {
    ...meta,
    serviceId: 'a',
    serviceName: 'web',
    slot: 1,
    spec: {
      container: {
        image: 'web',
        domainname: 'example.org',
        hostAccess: { privileged: true },
        tuning: { cpuShares: 512 },
        hooks: { postStart: [{ command: ['true'] }] },
      },
    },
    specVersion: 1,
    status: { state: 'assigned', atMs: 0, message: '' },
    desiredState: 'running',
    networks: [],
    loop: { count: 3, sinceMs: 0, lastMs: 9, exitCode: 1 },
  };
  const hooks = { ...task.spec.container.hooks, preStart: [{ image: 'migrations' }] };
  const migrated = { ...task, spec: { container: { ...task.spec.container, hooks } } };
  expect(toWireTask(migrated, { service, sessionLevel: 9 }).spec).toEqual(task.spec);
  for (const known of [service, undefined]) {
    expect(toWireTask(task, { service: known, sessionLevel: SESSION_LEVEL })).not.toHaveProperty('loop');
    expect(toWireTask(task, { service: known, sessionLevel: SESSION_LEVEL }).spec).toEqual(task.spec);
    expect(toWireTask(task, { service: known, sessionLevel: 4 }).spec).toEqual({
      container: { image: 'web' },
    });
  }
});

test('sends an agent only the task fields of 0.1.0, because released agents reject all others', () => {
  const released =
    `id version createdAtMs updatedAtMs serviceId serviceName slot nodeId spec specVersion labels status
    desiredState networks endpointPorts assignedGenericResources jobIteration startAfterMs startedAtMs endedAtMs restarts
    requestId`.split(/\s+/);
  // The scheduler keeps one-off tasks, sidecars and tasks with a lease away from older nodes.
  const fields = Object.keys(Task.shape).filter(
    (field) => !['oneOff', 'targetTaskId', 'isLeased'].includes(field),
  );
  const task = { ...Object.fromEntries(fields.map((field) => [field, 1])), spec: { container: {} } } as Task;
  for (const sessionLevel of [0, SESSION_LEVEL]) {
    const sent = toWireTask(task, { service: undefined, sessionLevel });
    const gated = sessionLevel === 0 ? [] : ['awaitedSidecars'];
    expect(Object.keys(sent).sort()).toEqual([...released, ...gated].sort());
  }
});

test.each([
  ['false', { other: '1' }],
  ['', { other: '1', encrypted: '' }],
])('sends the option encrypted="%s" only if it encrypts', (encrypted, expected) => {
  const ipam = [{ subnet: '10.0.1.0/24', gateway: '10.0.1.1' }];
  const spec = { name: 'db', driverOpts: { other: '1', encrypted } };
  expect(toWireNetwork({ ...meta, spec, vni: 4097, ipam })?.driverOpts).toEqual(expected);
});
