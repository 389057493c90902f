import { expect, test } from 'vitest';

import { protectedPathProblem } from './protected-paths.ts';

test.each([
  ['/', false, false],
  ['/proc/1', false, false],
  ['/var/lib', false, false],
  ['/var/lib/skep/volumes', false, false],
  ['/etc', true, false],
  ['/usr/local/bin/tools', true, false],
  ['/etc/letsencrypt', true, true],
  ['/var/lib/skep-app', true, true],
  ['/library', true, true],
])('%s: readable %s, replaceable %s', (path, ...allowed) => {
  const problems = (['read', 'replace'] as const).map((access) =>
    protectedPathProblem(path, '/var/lib/skep', access),
  );
  expect(problems.map((problem) => problem === undefined)).toEqual(allowed);
});
