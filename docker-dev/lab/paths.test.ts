import { expect, test } from 'vitest';

import { labPaths } from './paths.ts';

test.each(['', '.', '..', 'a/b', 'a b', '*'])('"%s" is not the name of a lab', (name) => {
  expect(() => labPaths(name)).toThrow('invalid lab name');
});
