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
import { forPreviousAgent } from '@skep/wire';

import { fieldSamples, valuesAt, type FieldSample } from './field-samples.ts';
import RELEASED_TASK_FIELDS from './released-task-fields.json' with { type: 'json' };

const SAMPLES = fieldSamples();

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

// The schemas of an agent are strict, so `forPreviousAgent` must remove each field that is added to a task's spec.
test('an agent of the previous release receives exactly the task fields that it knows', () => {
  const sent = SAMPLES.filter((sample) => {
    const service = { id: 's', spec: sample.spec } as Service;
    const value = toWireTask({ spec: sample.spec.task, status: {} } as Task, service);
    const change = forPreviousAgent({ op: 'put', kind: 'task', id: 't', value });
    return contains({ task: (change as { value: typeof value }).value.spec }, sample);
  });
  expect(fieldsOf(sent).toSorted()).toEqual(RELEASED_TASK_FIELDS);
});
