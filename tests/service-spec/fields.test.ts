import { isDeepStrictEqual } from 'node:util';

import { describe, expect, test } from 'vitest';

import { exportStack, parseStack, stackOfOne } from '@skep/compose';
import { toWireTask } from '@skep/controlplane/parts';
import {
  DockerServiceSpec,
  parseBody,
  serviceSpecFromDocker,
  serviceSpecToDocker,
  carryOverNativeFields,
} from '@skep/docker-api';
import { STACK_LABEL, type Service, type ServiceSpec, type Task } from '@skep/model';
import { demandOf } from '@skep/orchestrator';

import { fieldSamples, valuesAt, type FieldSample } from './field-samples.ts';
import ADDED_TASK_FIELDS from './released-task-fields.json' with { type: 'json' };

const SAMPLES = fieldSamples();
const EMPTY_STATE = { get: () => undefined, ingressNetwork: () => undefined } as unknown as Parameters<
  typeof demandOf
>[0];

/** Whether `spec` has the sample's value. A map may have gained entries, such as the labels of a stack. */
function contains(spec: unknown, { field, value }: FieldSample): boolean {
  return valuesAt(spec, field).some((actual) =>
    isDeepStrictEqual(actual, typeof value === 'object' ? { ...Object(actual), ...value } : value),
  );
}

const fieldsOf = (samples: readonly FieldSample[]): string[] => [
  ...new Set(samples.map(({ field }) => field)),
];

test('the walk reaches optional, repeated and alternative fields', () => {
  expect(fieldsOf(SAMPLES)).toEqual(
    expect.arrayContaining([
      'task.container.mounts.bind.submounts',
      'mode.totalCompletions',
      'endpoint.ports.hostIp',
    ]),
  );
  expect(SAMPLES.filter((sample) => !contains(sample.spec, sample))).toEqual([]);
});

test('every field survives an update by a Docker client', () => {
  const lost = SAMPLES.filter((sample) => {
    const body: unknown = JSON.parse(JSON.stringify(serviceSpecToDocker(sample.spec)));
    const sent = serviceSpecFromDocker(parseBody(DockerServiceSpec, body));
    return !contains(carryOverNativeFields(sent, sample.spec), sample);
  });
  // `container` is the only runtime, and the default.
  expect(fieldsOf(lost)).toEqual(['task.runtime']);
});

describe('a Compose export', () => {
  const exportOf = (spec: ServiceSpec): string =>
    exportStack(stackOfOne({ ...spec, labels: { ...spec.labels, [STACK_LABEL]: 'shop' } }));
  const hasWarning = (spec: ServiceSpec): boolean => exportOf(spec).startsWith('# Warning: ');

  test('keeps every field that has an effect, or warns that it does not', () => {
    const lost = SAMPLES.filter((sample) => {
      const result = parseStack({ name: 'shop', text: exportOf(sample.spec) });
      expect(
        result.diagnostics.filter(({ severity }) => severity === 'error'),
        sample.field,
      ).toEqual([]);
      return !contains(result.ok && result.stack.services[0], sample);
    });
    const { silent = [], reported = [] } = Object.groupBy(lost, ({ spec }) =>
      hasWarning(spec) ? 'reported' : 'silent',
    );
    expect(fieldsOf(reported)).toEqual(['task.resources.reservations.generic.value', 'mode.maxConcurrent']);
    // An absent confinement mode means `default`.
    expect(fieldsOf(silent.filter(({ value }) => value !== 'default'))).toEqual([
      // No effect on Linux.
      'task.container.mounts.consistency',
      // The deploy resolves the IDs from the names.
      'task.container.secrets.secretId',
      'task.container.configs.configId',
      // No effect on Linux.
      'task.container.isolation',
      // Bookkeeping of clients.
      'task.forceUpdate',
      'task.runtime',
      'hasNetworksBeside',
    ]);
  });

  test('warns that it keeps only one of several platforms', () => {
    const platforms = [{ architecture: 'amd64' }, { architecture: 'arm64' }];
    const spec: ServiceSpec = {
      name: 'shop_web',
      mode: { type: 'global' },
      task: { container: { image: 'a' }, placement: { platforms } },
    };
    expect(exportOf(spec)).toMatch(
      /^# Warning: this file lacks all platforms except the first of shop_web\.\nservices:/,
    );
  });
});

describe.each([
  {
    version: '0.1.0',
    sessionLevel: 0,
    known: ADDED_TASK_FIELDS['0.1.0'],
    // Its agent runs the task without these. The address of a service is not the agent's concern.
    removed: /^task\.(container\.(domainname|hostAccess|tuning|hooks)|networks\.ipv4Address)/,
  },
  {
    version: '0.2.0',
    sessionLevel: 8,
    known: Object.values(ADDED_TASK_FIELDS).flat(),
    // The steps of a release are separate tasks, which run on a newer agent.
    removed: /hooks\.preStart\.(?!perReplica)/,
  },
])('an agent of $version', ({ sessionLevel, known, removed }) => {
  const assigned = SAMPLES.filter(({ field }) => field.startsWith('task.')).flatMap((sample) => {
    const service = { id: 's', spec: sample.spec } as Service;
    const task = { spec: sample.spec.task } as Task;
    const isScheduled = demandOf(EMPTY_STATE, service, task).sessionLevel <= sessionLevel;
    const { spec } = toWireTask(task, { service, sessionLevel });
    return isScheduled ? [{ ...sample, isSent: contains({ task: spec }, sample) }] : [];
  });

  test('receives no task with a field that it cannot parse', () => {
    const sent = fieldsOf(assigned.filter(({ isSent }) => isSent));
    expect(sent.toSorted()).toEqual(known.map((field) => `task.${field}`).toSorted());
  });

  test('runs no task that silently lacks a field', () => {
    expect(fieldsOf(assigned.filter(({ isSent, field }) => !isSent && !removed.test(field)))).toEqual([]);
  });
});
