import { expect, test } from 'vitest';

import { architectureOf } from './architecture.ts';
import { nativePackages } from './native-files.ts';

const ARM = nativePackages(architectureOf('arm64'));
const isNeeded = (name: string, path: string): boolean | undefined =>
  ARM.find((one) => one.name === name)?.needs.test(path);

test('omits the sources and documentation', () => {
  expect(isNeeded('koffi', 'src/koffi/src/ffi.cc')).toBe(false);
  expect(isNeeded('koffi', 'src/koffi/src/trampolines.cjs')).toBe(false);
  expect(isNeeded('koffi', 'src/koffi/src/static.js')).toBe(true);
  expect(isNeeded('koffi', 'src/koffi/indirect.js')).toBe(true);
  expect(isNeeded('koffi', 'README.md')).toBe(false);
  expect(isNeeded('koffi', 'LICENSE.txt')).toBe(true);
});
