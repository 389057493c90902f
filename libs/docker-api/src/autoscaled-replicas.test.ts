import { expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import { isManualScale } from './autoscaled-replicas.ts';
import { serviceSpecFromDocker, serviceToDocker, type DockerServiceSpec } from './service.ts';

const labels = { 'skep.autoscale.max': '9', 'skep.autoscale.cpu': '1' };
const spec: ServiceSpec = {
  name: 'web',
  task: { container: { image: 'a' } },
  mode: { type: 'replicated', replicas: 4 },
};
const inspect = (stored: ServiceSpec): DockerServiceSpec =>
  serviceToDocker({ id: 'a', version: 1, createdAtMs: 0, updatedAtMs: 0, specVersion: 1, spec: stored }).Spec;
const isScale = (sent: DockerServiceSpec): boolean => isManualScale(sent.Labels, serviceSpecFromDocker(sent));

test('distinguishes "docker service scale" from "docker service update" and "docker stack deploy"', () => {
  const read = inspect({ ...spec, labels });
  const Mode = { Replicated: { Replicas: 1 } };
  expect([{ ...read, Mode }, read, { ...read, Mode, Labels: labels }].map(isScale)).toEqual([
    true,
    false,
    false,
  ]);
});

test('adds its label only to autoscaled services, and never stores it', () => {
  expect(inspect(spec).Labels).toEqual({});
  expect(serviceSpecFromDocker(inspect({ ...spec, labels })).labels).toEqual(labels);
});
