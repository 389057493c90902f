import { expect, test } from 'vitest';

import { expandText, expandWord } from './expand-word.ts';

const VALUES = new Map(Object.entries({ A: 'a.b.c', EMPTY: '', P: 'linux/arm64/v8' }));

test.each([
  ['$A-${A}', 'a.b.c-a.b.c'],
  [String.raw`'$A' "$A \$A" \$A`, '$A a.b.c $A $A'],
  ['${NO:-x$A}|${EMPTY:-y}|${EMPTY-z}|${NO-z}', 'xa.b.c|y||z'],
  ['${A:+x}|${EMPTY:+x}|${EMPTY+x}|${NO+x}', 'x||x|'],
  ['${A%.*}|${A%%.*}|${A#*.}|${A##*.}|${A%?}|${A%x}', 'a.b|a|b.c|c|a.b.|a.b.c'],
  [String.raw`${'${P/\\//-}'}|${'${P//\\//-}'}|${'${P/arm/}'}`, 'linux-arm64/v8|linux-arm64-v8|linux/64/v8'],
])('%s', (text, expanded) => {
  expect(expandWord(text, VALUES)).toBe(expanded);
});

test.each([
  ['${A', "missing '}'"],
  ['${}', 'bad substitution'],
  ['${A:1}', 'unsupported modifier (:1)'],
  ['${A/b}', "missing '/'"],
  ['"open', 'matching double-quote'],
  ['${EMPTY:?}', 'EMPTY: is not allowed to be empty'],
  ['${NO?set it}', 'NO: set it'],
])('%s is rejected', (text, message) => {
  expect(() => expandWord(text, VALUES)).toThrow(message);
});

test('nesting, size and matching work are limited', () => {
  const large = new Map([['L', 'a'.repeat(1_000_000)]]);
  expect(() => expandWord('${A:-'.repeat(200), VALUES)).toThrow('nested more than 100');
  expect(() => expandWord('$L$L$L', large)).toThrow('longer than 2 MiB');
  expect(() => expandWord('${L//*b/c}', large)).toThrow('too long for this variable modifier');
});

test('text expansion keeps quotes and removes backslashes', () => {
  expect(expandText(String.raw`"$A" '$A' \$A \\ $NO.`, VALUES)).toBe(String.raw`"a.b.c" 'a.b.c' $A \ .`);
});

test('pattern matching does not backtrack exponentially', () => {
  const long = new Map([['L', 'a'.repeat(2000)]]);
  expect(expandWord(`\${L%${'*a'.repeat(20)}b}`, long)).toBe(long.get('L'));
});
