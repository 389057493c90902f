import { expect, test } from 'vitest';

import { routes } from '../../navigation/routes.ts';
import { filledIn } from './filled-in.ts';

test('reads only non-empty resource fields from the URL', () => {
  const address = routes.deploy({
    service: 'web',
    cpuReserved: '0.25',
    memoryReserved: '',
    memoryLimit: '384M',
  });
  const search = new URLSearchParams(address.split('?')[1]);
  expect(search.get('service')).toBe('web');
  expect(filledIn(search)).toEqual({ cpuReserved: '0.25', memoryLimit: '384M' });
});
