import { expect, test } from 'vitest';

import { mask } from './mask.ts';

const HOOK = 'backup hook "dump -p "PLANTED"" in container db.1.x exited with code 2: denied for "PLANTED"';

test.each([
  { error: HOOK },
  { problems: [{ text: `backup b1 failed: backup hook failed: ${HOOK}` }] },
  { reason: { code: 'cluster.backup', params: { why: HOOK.slice(0, 30) } } },
  { err: 'post_start exited with code 1: "setup PLANTED": wrong password PLANTED' },
  { headline: 'pre_stop "drain PLANTED" exited with code 1: PLANTED' },
  { headline: 'The health check failed 3 times in a row. Last output: PLANTED' },
  { headline: 'Le health check a échoué 3 fois de suite. Dernière sortie\u00a0: PLANTED' },
  { reason: { code: 'run.health', params: { n: '3', last: 'PLANTED' } } },
  { attributes: { 'reason.last': 'PLANTED' } },
  { probes: [{ exitCode: 1, output: 'PLANTED' }] },
])('masks the command and output in %j', (value) => {
  expect(JSON.stringify(mask(value))).not.toContain('PLANTED');
  expect(mask(mask(value))).toEqual(mask(value));
});

test('keeps the container and the result of a hook', () => {
  expect(mask({ error: HOOK }).error).toBe(
    'backup hook "<skep:masked>" in container db.1.x exited with code 2',
  );
});
