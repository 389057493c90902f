import { expect, test } from 'vitest';

import { kindOfViolation } from './quota-violation.ts';

test.each([
  [{ rule: 'memoryBytes' }, { key: 'exceeded', field: 'memory' }],
  [{ rule: 'memoryBytes', service: 'web' }, { key: 'memoryBytes' }],
  [{ rule: 'nodeConstraints', service: 'web', value: 'node-1' }, { key: 'nodeConstraints' }],
  [{ rule: 'nodeConstraints', service: 'web', value: '' }, { key: 'placement' }],
  [{ rule: 'disk' }, undefined],
  [{ rule: 'disk', service: 'web' }, undefined],
])('selects the message for %j', (violation, expected) => {
  expect(kindOfViolation({ ...violation, path: '', message: '' })).toEqual(expected);
});
