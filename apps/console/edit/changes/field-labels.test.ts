import { expect, test } from 'vitest';

import { isRecord } from '@skep/kernel/json';
import type { ServiceSpec } from '@skep/model';

import { FIELD_LABELS, fieldLabel, labelPaths } from './field-labels.ts';

test.each([
  ['mode.replicas', 'replicas', ''],
  ['task.container.image', 'image', ''],
  ['task.container.labels.team', 'containerLabels', 'team'],
  ['labels.com.example.team', 'labels', 'com.example.team'],
  ['endpoint.ports[0].publishedPort', 'ports', '[0].publishedPort'],
  ['update.order', 'update', 'order'],
  ['task.restart.condition', 'restart', 'condition'],
])('labels %s as %s with the remainder %j', (path, key, part) => {
  expect(fieldLabel(path)).toEqual({ key, part });
});

test.each(['', 'task', 'task.container', 'names', 'task.container.init', 'updates.order'])(
  '%j has no label',
  (path) => {
    expect(fieldLabel(path)).toBeUndefined();
  },
);

/** Sets every labelled field, so that a rename in the model fails to compile here. */
const full = {
  name: 'web',
  labels: { team: 'shop' },
  mode: { type: 'replicated', replicas: 2 },
  task: {
    container: {
      image: 'web:1',
      command: ['web'],
      args: ['-v'],
      env: ['A=1'],
      user: 'web',
      dir: '/srv',
      hostname: 'web',
      labels: { team: 'shop' },
      mounts: [],
      secrets: [],
      configs: [],
      healthcheck: { test: ['NONE'] },
      stopGracePeriodNs: 1e9,
    },
    networks: [],
    placement: { constraints: [], maxReplicasPerNode: 1 },
    resources: {
      reservations: { nanoCpus: 1e9, memoryBytes: 1e9 },
      limits: { nanoCpus: 1e9, memoryBytes: 1e9 },
    },
    restart: { condition: 'any' },
    forceUpdate: 1,
  },
  endpoint: { ports: [] },
  update: { order: 'start-first' },
  rollback: { order: 'start-first' },
} satisfies ServiceSpec;

test.each(Object.keys(FIELD_LABELS))('%s exists in the service spec', (path) => {
  const value = path
    .split('.')
    .reduce<unknown>((inner, key) => (isRecord(inner) ? inner[key] : undefined), full);
  expect(value).toBeDefined();
});

test.each([
  ['task.restart.delayNs', 'RESTART delay'],
  ['task.container.healthcheck.startPeriodNs, mode.replicas 1 -> 2', 'HEALTH start_period, REPLICAS 1 → 2'],
  ['update.delayNs 0 -> 10000000000, update.order', 'UPDATE delay 0s → 10s, UPDATE order'],
  ['to revision 3: task.container.image update -> name', 'to revision 3: IMAGE update → name'],
  ['labels.teamNs, task.container.tty', 'LABELS teamNs, task.container.tty'],
  ['image update', 'image update'],
])('labels the paths in the audit detail "%s"', (detail, expected) => {
  expect(labelPaths(detail, (key) => key.toUpperCase())).toBe(expected);
});
