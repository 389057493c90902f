import { expect, test } from 'vitest';

import { missingLibraries } from './distribution-build.ts';

test('downloads the missing libraries, but not the C library, LLVM or the cluster scripts', () => {
  const names = 'libc6 libc-l10n libjson-perl libicu72 libllvm14 postgresql-common libcom-err2 libpq5';
  const simulation = names.split(' ').map((name) => `Inst ${name} (1 Debian [amd64])\nConf ${name} (1)\n`);
  expect(missingLibraries(simulation.join(''))).toEqual(['libicu72', 'libcom-err2', 'libpq5']);
});
