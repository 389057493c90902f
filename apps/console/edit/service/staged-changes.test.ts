import { expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import { fromSpec } from './form-from-spec.ts';
import { toSpec } from './form-to-spec.ts';
import type { ServiceForm } from './service-form.ts';
import { countChanges, editedSpec, labelText, redactStaged, withLabels } from './staged-changes.ts';

const spec: ServiceSpec = {
  name: 'web',
  labels: { 'skep.sleep': '1m', 'skep.sleep.timeout': '5s', note: 'two\nlines ' },
  task: {
    container: { image: 'web', env: ['A=1', 'B=2'] },
    resources: { limits: { nanoCpus: 1e9, pids: 9 } },
  },
  mode: { type: 'replicated', replicas: 1 },
};
const base = fromSpec(spec, String);

test.each<[Partial<ServiceForm>, number]>([
  [{ env: [...base.env.toReversed(), { name: '', value: '' }] }, 0],
  [
    {
      env: [
        { name: 'A', value: '2' },
        { name: 'C', value: '' },
      ],
    },
    3,
  ],
  [{ env: [...base.env, { name: 'A', value: '1' }] }, 1],
  [{ replicas: 2, ...withLabels(base, { 'skep.sleep': '', 'skep.sleep.timeout': '5s' }) }, 2],
  [{ routes: [{ name: '', values: {} }] }, 0],
])('counts the changes of %j', (part, count) => {
  expect(countChanges(base, { ...base, ...part })).toBe(count);
});

test('changes only the edited parts of a spec', () => {
  const form = { ...base, cpuLimit: '', ...withLabels(base, { 'skep.sleep': '2m ' }) };
  expect(labelText(form, 'skep.sleep')).toBe('2m ');
  expect(editedSpec(spec, base, form)).toEqual({
    ...spec,
    labels: { ...spec.labels, 'skep.sleep': '2m' },
    task: { ...spec.task, resources: { limits: { pids: 9 } } },
  });
});

test('a stored draft has no secret value, and cannot be deployed without it', () => {
  const form = { ...base, secrets: [{ id: 's', name: 'key', target: '', value: 's3cr3t' }] };
  const stored = redactStaged({ web: { base, form, version: 1 } });
  expect(JSON.stringify(stored)).not.toContain('s3cr3t');
  expect(toSpec(stored['web']?.form ?? base).errors).toMatchObject([{ code: 'secretValue', detail: 'key' }]);
});
