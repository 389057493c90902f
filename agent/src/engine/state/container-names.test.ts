import { expect, test } from 'vitest';

import { parseContainerName } from './container-names.ts';

test('strips a leading slash and rejects invalid names', () => {
  expect(parseContainerName('/web.1')).toEqual({ ok: true, value: 'web.1' });
  expect(parseContainerName('-x').ok || parseContainerName('a b').ok || parseContainerName('a').ok).toBe(
    false,
  );
});
