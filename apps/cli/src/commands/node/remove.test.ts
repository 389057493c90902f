import { expect, test } from 'vitest';

import { parseTargets } from './remove.ts';

test('pairs an SSH address with the preceding node', () => {
  const address = { user: 'root', host: 'h2' };
  expect(parseTargets(['one', 'two', 'ssh://root@h2', 'ssh://h3'])).toEqual([
    { node: 'one' },
    { node: 'two', address },
    { address: { host: 'h3' } },
  ]);
});
