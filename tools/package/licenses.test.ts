import { expect, test } from 'vitest';

import { dependenciesOf, licenseText, packageFolders } from './licenses.ts';

test('attributes a file to the innermost package that contains it', () => {
  const files = [
    '/skep/node_modules/ws/lib/sender.js',
    '/skep/node_modules/ws/index.js',
    '/skep/node_modules/@nestjs/core/index.js',
    '/skep/node_modules/express/node_modules/ms/index.js',
    '/skep/libs/kernel/src/index.ts',
  ];
  expect(packageFolders(files)).toEqual([
    '/skep/node_modules/@nestjs/core',
    '/skep/node_modules/express/node_modules/ms',
    '/skep/node_modules/ws',
  ]);
});

test('finds transitive dependencies through workspace links and cycles', () => {
  const packages = {
    'apps/console': { dependencies: { react: '1', '@skep/model': '1' } },
    'node_modules/@skep/model': { link: true, resolved: 'libs/model' },
    'libs/model': { dependencies: { zod: '1' } },
    'node_modules/react': { dependencies: { scheduler: '1' } },
    'node_modules/scheduler': { dependencies: { react: '1' } },
  };
  expect(dependenciesOf(packages, 'apps/console')).toEqual(['react', 'scheduler', 'zod']);
});

test('lists every package, and each distinct license text once', () => {
  const mit = { license: 'MIT', text: 'Permission is granted.\n' };
  const text = licenseText([
    { name: 'b', version: '2.0.0', ...mit },
    { name: 'a', version: '1.0.0', ...mit },
    { name: 'c', version: '3.0.0', license: 'ISC', text: '' },
  ]);
  expect(text.match(/Permission/g)).toHaveLength(1);
  expect(text).toContain('a 1.0.0 (MIT)\nb 2.0.0 (MIT)\n\nPermission');
  expect(text).toContain('c 3.0.0 (ISC)\n\nLicense: ISC');
});
