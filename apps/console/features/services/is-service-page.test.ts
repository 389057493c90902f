import { expect, test } from 'vitest';

import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { isServicePage } from './is-service-page.ts';

const web = { id: 'abc123', spec: { name: 'web' } } as unknown as ServiceRow;

test.each([
  [true, routes.service({ name: 'web' })],
  [true, routes.service({ name: 'web', tab: 'logs' })],
  [true, routes.service({ name: 'abc123' })],
  [false, routes.service({ name: 'api' })],
  [false, routes.services({ q: 'web' })],
  [false, `${routes.services()}?name=web`],
  [false, routes.overview()],
])('returns %s for the service web at %s', (expected, address) => {
  expect(isServicePage(web, new URL(address, 'https://console.example'))).toBe(expected);
});
