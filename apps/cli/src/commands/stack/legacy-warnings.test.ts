import { expect, test } from 'vitest';

import { isLegacyBuildWarning } from './legacy-warnings.ts';

test.each([
  ['build: managers build nothing', true],
  ['base.yaml:3:5: build: managers build nothing', true],
  ['the variable CONTEXT is not set', false],
])('the warning "%s" of a released manager', (message, isAboutBuild) => {
  expect(isLegacyBuildWarning({ path: 'services.web.build', message })).toBe(isAboutBuild);
});
