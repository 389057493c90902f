import { expect, test } from 'vitest';

import { renderHosts } from './managed-files.ts';

test('renders extra hosts, resolving host-gateway, before the network entries', () => {
  expect(
    renderHosts(
      [{ address: '10.0.0.2', names: ['box', 'alias'] }],
      ['db:10.0.0.9', 'host:host-gateway', 'x:[::2]'],
      '10.0.0.1',
    ),
  ).toContain('10.0.0.9\tdb\n10.0.0.1\thost\n::2\tx\n10.0.0.2\tbox alias\n');
});
