import { SESSION_LEVEL, type Service, type Task } from '@skep/model';
import { expect, test } from 'vitest';

import { toWireService, toWireTask } from './wire-objects.ts';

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
  for (const known of [service, undefined]) {
    expect(toWireTask(task, { service: known, sessionLevel: SESSION_LEVEL })).not.toHaveProperty('loop');
    expect(toWireTask(task, { service: known, sessionLevel: SESSION_LEVEL }).spec).toEqual(task.spec);
    expect(toWireTask(task, { service: known, sessionLevel: 4 }).spec).toEqual({
      container: { image: 'web' },
    });
  }
});
