import fc from 'fast-check';
import { expect, test } from 'vitest';

import { Budget, LimitError } from '@skep/kernel/budget';
import { runWorstCases, testSize } from '@skep/kernel/testing';

import { parseSopsFile } from './files/sops-file.ts';
import { parseShortPort } from './specs/short-syntax.ts';
import { WORST_CASES } from './testing/worst-cases.ts';
import { listEnvFile, parseEnvFile, type EnvFile } from './text/env-file.ts';

const RUNS = { numRuns: testSize({ gate: 500, soak: 50_000 }) };

const textOf = (...pieces: string[]): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...pieces), maxLength: 60, size: 'max' });

const envText = textOf(
  ...'\nA=|\nB=|$A|${B}|${A:-|${B:+|${C?|}|{|$|"|\'|\\| #|\r|\n|xxxxxxxx|export '.split('|'),
);

test('worst-case inputs end within the limits of memory and CPU time', async () => {
  expect(await runWorstCases(new URL('./testing/worst-cases.ts', import.meta.url), WORST_CASES)).toEqual([]);
}, 600_000);

test('an env file gives complete values within its budget, or an error with a line', () => {
  fc.assert(
    fc.property(envText, fc.nat(1000), fc.boolean(), (text, total, isRaw) => {
      const parse = (budget: number): EnvFile | LimitError => {
        try {
          return parseEnvFile(text, {
            file: 'e',
            valueOf: () => undefined,
            isRaw,
            budget: new Budget(budget, 'full'),
          });
        } catch (error: unknown) {
          expect(error).toBeInstanceOf(LimitError);
          return error as LimitError;
        }
      };
      const result = parse(total);
      if (result instanceof LimitError) {
        expect(Number(/^e, line (\d+): /.exec(result.message)?.[1])).toBeLessThanOrEqual(
          text.split('\n').length,
        );
      } else {
        expect([...result.values.values()].join('').length).toBeLessThanOrEqual(total);
        expect(result).toEqual(parse(Infinity));
      }
    }),
    RUNS,
  );
});

test('the entries of an env file have the lines on which they start', () => {
  fc.assert(
    fc.property(textOf('\nA=', '\n', '"', "'", '#', ' ', 'x', '?'), (text) => {
      for (const { line, name } of listEnvFile(text)) {
        expect(text.split('\n')[line - 1]).toContain(name.split('\n')[0]);
      }
    }),
    RUNS,
  );
});

test('any text with the MAC of SOPS gives a file or a reason', () => {
  const heads = ['sops_mac=', 'sops:\n  mac: '].map(
    (key) => `${key}ENC[AES256_GCM,data:a,iv:a,tag:a,type:str]\n`,
  );
  const body = fc.array(
    textOf(...'a|: |=|- |[|]|{|}|,|&a |*a|? |  |1|~|---|"|!!binary '.split('|')).map((line) =>
      line.slice(0, 8),
    ),
  );
  fc.assert(
    fc.property(fc.constantFrom(...heads), body, (head, lines) => {
      expect(parseSopsFile('s', new TextEncoder().encode(head + lines.join('\n')))).toBeDefined();
    }),
    RUNS,
  );
});

test('a port entry gives at most 1,024 ports, or an error', () => {
  const range = fc.tuple(fc.nat(70_000), fc.nat(2000)).map(([first, count]) => `${first}-${first + count}`);
  const entry = fc.array(fc.oneof(range, fc.constantFrom(':', '/udp', '[::1]', '80', '-')), { maxLength: 4 });
  fc.assert(
    fc.property(entry, (parts) => {
      const parsed = parseShortPort(parts.join(''));
      return (
        !parsed.ok ||
        (parsed.value.length <= 1024 && parsed.value.every(({ targetPort }) => targetPort <= 65_535))
      );
    }),
    RUNS,
  );
});
