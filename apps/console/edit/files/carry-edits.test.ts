import { expect, test } from 'vitest';

import { TEMPLATES } from '@skep/templates';

import { carryEdits } from './carry-edits.ts';

const VARIANTS = TEMPLATES.flatMap(({ name, source, withDomain }) =>
  withDomain === undefined ? [] : { name, plain: source, routed: withDomain.source },
);

test.each(VARIANTS)('$name keeps an edit when it gets a domain and loses it again', ({ plain, routed }) => {
  const edit = (source: string) => `# Mine\n${source.replace(/interval: \d+s/, 'interval: 3s')}`;
  expect(carryEdits(edit(plain), plain, routed)).toBe(edit(routed));
  expect(carryEdits(edit(routed), routed, plain)).toBe(edit(plain));
});

test('does not overwrite a line that the user changed', () => {
  expect(carryEdits('a\nmine\nc\n', 'a\nb\nc\n', 'a\nB\nc\n')).toBeUndefined();
});
