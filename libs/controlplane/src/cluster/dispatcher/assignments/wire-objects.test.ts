import { Task, type Service } from '@skep/model';
import { expect, test } from 'vitest';

import { toWireService, toWireTask } from './wire-objects.ts';

const meta = { id: 'a', version: 1, createdAtMs: 0, updatedAtMs: 0 };
const ports = [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' } as const];

test('a service has its mesh ports, and a task has no release steps', () => {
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
  expect(toWireService(service, { networkIds })).toMatchObject({
    evenPorts: [8080],
  });
  const moving: Service = {
    ...service,
    endpoint: { ...service.endpoint!, ports: [{ ...ports[0]!, publishMode: 'host' }, ...ports] },
  };
  expect(toWireService(moving, { networkIds })?.ingressPorts).toEqual(ports);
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
  expect(toWireTask(migrated, service).spec).toEqual(task.spec);
  for (const known of [service, undefined]) {
    expect(toWireTask(task, known)).not.toHaveProperty('loop');
    expect(toWireTask(task, known).spec).toEqual(task.spec);
  }
});

test('sends an agent only the task fields that the previous release accepts', () => {
  const released =
    `id version createdAtMs updatedAtMs serviceId serviceName slot nodeId spec specVersion labels status
    desiredState networks endpointPorts assignedGenericResources jobIteration startAfterMs startedAtMs endedAtMs restarts
    requestId oneOff targetTaskId isLeased awaitedSidecars`.split(/\s+/);
  const fields = Object.keys(Task.shape);
  const task = { ...Object.fromEntries(fields.map((field) => [field, 1])), spec: { container: {} } } as Task;
  expect(Object.keys(toWireTask(task, undefined)).sort()).toEqual(released.sort());
});
