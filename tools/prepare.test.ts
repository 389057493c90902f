import { expect, test } from 'vitest';

// Plain JavaScript without types: it runs before anything is installed.
const { isNodeOld } = (await import(new URL('prepare.mjs', import.meta.url).href)) as {
  readonly isNodeOld: (version: string) => boolean;
};

test.each([
  ['18.20.4', true],
  ['20.18.3', true],
  ['20.19.2', false],
  ['22.12.0', false],
  ['24.21.0', false],
])('isNodeOld(%s) is %s', (version, isOld) => {
  expect(isNodeOld(version)).toBe(isOld);
});
