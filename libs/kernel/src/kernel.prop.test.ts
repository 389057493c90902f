import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { decodeCbor, encodeCbor } from './codec.ts';
import { isSwarmError } from './errors.ts';
import { newObjectId } from './ids.ts';
import { Prng } from './prng.ts';
import { formatDurationMs, parseBytes, parseDurationMs } from './units.ts';

describe('codec', () => {
  test('round-trips, and the encoding does not depend on key order', () => {
    fc.assert(
      fc.property(
        fc.dictionary(
          fc.string(),
          fc.oneof(fc.string(), fc.maxSafeInteger(), fc.boolean(), fc.constant(null)),
        ),
        (record) => {
          const reversed = Object.fromEntries(Object.entries(record).reverse());
          expect(decodeCbor(encodeCbor(record))).toEqual({ ...record });
          expect(encodeCbor(reversed)).toEqual(encodeCbor(record));
        },
      ),
    );
  });

  test('rejects arbitrary bytes only with data_loss', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
        try {
          decodeCbor(bytes);
        } catch (error) {
          expect(isSwarmError(error, 'data_loss')).toBe(true);
        }
      }),
    );
  });

  test('limits the nesting depth', () => {
    let deep: unknown = 1;
    for (let i = 0; i < 80; i += 1) {
      deep = [deep];
    }
    expect(() => decodeCbor(encodeCbor(deep))).toThrow(/nested more than/);
  });
});

describe('prng', () => {
  test('is deterministic per seed, and a fork does not advance its parent', () => {
    const plain = new Prng(7);
    const forked = new Prng(7);
    forked.fork('network').nextBits64();
    expect(forked.nextBits64()).toBe(plain.nextBits64());
  });

  test('matches the splitmix64 reference values for seed 1234567', () => {
    const prng = new Prng(1234567);
    expect([prng.nextBits64(), prng.nextBits64()]).toEqual([6457827717110365317n, 3203168211198807973n]);
  });

  test('shuffle returns a permutation', () => {
    fc.assert(
      fc.property(fc.integer(), fc.array(fc.integer()), (seed, items) => {
        expect(new Prng(seed).shuffle(items).sort()).toEqual([...items].sort());
      }),
    );
  });
});

describe('ids', () => {
  test('object ids have 25 base-36 characters for any random bytes', () => {
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 16, maxLength: 16 }), (bytes) => {
        expect(newObjectId(() => bytes)).toMatch(/^[0-9a-z]{25}$/);
      }),
    );
  });
});

describe('units', () => {
  test.each([
    ['64m', 64 * 1024 ** 2],
    ['1.5gb', 1.5 * 1024 ** 3],
    ['512', 512],
    ['4MiB', 4 * 1024 ** 2],
  ])('%s is %d bytes', (text, bytes) => {
    expect(parseBytes(text)).toEqual({ ok: true, value: bytes });
  });

  test.each(['', 'm', '-1', '12q', '1 2'])('rejects the size "%s"', (text) => {
    expect(parseBytes(text).ok).toBe(false);
  });

  test.each([
    ['1m30s', 90_000],
    ['500ms', 500],
    ['0', 0],
    ['1.5h', 5_400_000],
  ])('%s is %d ms', (text, ms) => {
    expect(parseDurationMs(text)).toEqual({ ok: true, value: ms });
  });

  test.each(['', '10', 's', '1m 30s', '5 parsecs'])('rejects the duration "%s"', (text) => {
    expect(parseDurationMs(text).ok).toBe(false);
  });

  test('a formatted duration round-trips within its precision', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 59 }), fc.integer({ min: 0, max: 59 }), (minutes, seconds) => {
        const ms = (minutes * 60 + seconds) * 1000;
        expect(parseDurationMs(formatDurationMs(ms).replaceAll(' ', ''))).toEqual({ ok: true, value: ms });
      }),
    );
  });
});
