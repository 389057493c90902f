import { expect, test } from 'vitest';

import { routes } from '../../navigation/routes.ts';
import { prefilledFields } from './prefill.ts';

test('reads only non-empty resource fields from the URL', () => {
  const url = routes.deploy({
    service: 'web',
    cpuReserved: '0.25',
    memoryReserved: '',
    memoryLimit: '384M',
  });
  const search = new URLSearchParams(url.split('?')[1]);
  expect(search.get('service')).toBe('web');
  expect(prefilledFields(search)).toEqual({ cpuReserved: '0.25', memoryLimit: '384M' });
});
