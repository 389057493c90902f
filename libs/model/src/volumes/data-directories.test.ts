import { expect, test } from 'vitest';

import { addedHostRequirements } from '../access/host-permissions.ts';
import { STACK_LABEL } from '../base/stack-label.ts';
import type { ServiceSpec } from '../services/service.ts';
import {
  dataDirectoryOf,
  directoryOwnerOf,
  formatDataDirectories,
  formatDataSources,
} from './data-directories.ts';

test.each([
  ['/srv//data/', '/srv/data/pg', '/srv/data'],
  ['/other, /srv/x/../data/.', '/srv/./data', '/srv/data'],
  ['/srv/data', '/srv/data/../other', undefined],
  ['/srv/data', '/srv/database', undefined],
  ['/,/srv/..,srv', '/srv', undefined],
])('with the label %s, the data directory of %s is %s', (label, source, directory) => {
  expect(dataDirectoryOf(source, { 'skep.data-directories': label })).toBe(directory);
});

test.each(['data', 'a,b=c%2C%3D'])('the labels record the owner of ./%s', (name) => {
  const [path, directory] = [`./${name}`, `/srv/${name}`];
  const labels = {
    [STACK_LABEL]: 'shop',
    'skep.data-directories': formatDataDirectories([directory, '/named']),
    'skep.data-sources': formatDataSources([
      { path, directory },
      { path: './old', directory: '/old' },
    ]),
  };
  expect(directoryOwnerOf(directory, labels)).toEqual({ stack: 'shop', path });
  expect(directoryOwnerOf('/named', labels)).toBeUndefined();
  expect(directoryOwnerOf('/old', labels)).toBeUndefined();
});

test('a data directory above the mounted path requires host.paths', () => {
  const spec = (directory: string): ServiceSpec => ({
    name: 'db',
    labels: { 'skep.data-directories': directory },
    mode: { type: 'global' },
    task: { container: { image: 'db', mounts: [{ type: 'bind', source: '/srv/data', target: '/d' }] } },
  });
  expect(addedHostRequirements(spec(''), spec('/srv/data'))).toEqual([]);
  expect(addedHostRequirements(spec('/srv'), spec('/srv'))).toEqual([]);
  expect(addedHostRequirements(spec(''), spec('/srv'))).toMatchObject([{ right: 'host.paths' }]);
});
