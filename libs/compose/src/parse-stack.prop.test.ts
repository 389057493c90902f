import fc from 'fast-check';
import { expect, test } from 'vitest';

import { testSize } from '@skep/kernel/testing';

import { decodeText } from '@skep/kernel';
import { exportStack } from './export/export-stack.ts';
import { stackOfOne } from './export/stack-of-one.ts';
import { parseStack, type StackResult, type StackSpecs } from './parse-stack.ts';
import { composeFileArbitrary } from './testing/compose-file-arbitrary.ts';

/*
 * Any Compose file is either parsed or rejected with a position, and its meaning does not depend on its encoding. A
 * failure prints its seed; SKEP_SEED reproduces it.
 */
const RUNS = testSize({ gate: 24, soak: 240 });
/** For the properties that are checked in several variants. */
const VARIANT_RUNS = RUNS / 3;
const TIMEOUT_MS = testSize({ gate: 60_000, soak: 600_000 });

function check<T>(arbitrary: fc.Arbitrary<T>, property: (value: T) => void, numRuns = RUNS): void {
  fc.assert(fc.property(arbitrary, property), { numRuns });
}

const parse = (text: string): StackResult => parseStack({ name: 'shop', text });
const stackOf = (result: StackResult): StackSpecs | undefined => (result.ok ? result.stack : undefined);

/** Returns the deployed specs, without the stored text and the source positions. */
function specsOf(result: StackResult): unknown {
  const stack = stackOf(result);
  if (stack === undefined) {
    return undefined;
  }
  const { stored: _stored, hostAccessPositions: _hostAccess, fieldPositions: _fields, ...specs } = stack;
  return specs;
}

const messagesOf = ({ diagnostics }: StackResult): unknown =>
  diagnostics.map(({ line, message }) => `${String(line)} ${message}`);

function expectValidPositions(text: string, { ok, diagnostics }: StackResult): void {
  const lines = text.split('\n');
  for (const { line, column, endLine, endColumn } of diagnostics) {
    expect(lines.length).toBeGreaterThanOrEqual(endLine);
    expect(line).toBeGreaterThanOrEqual(1);
    expect(column).toBeGreaterThanOrEqual(1);
    expect(column).toBeLessThanOrEqual((lines[line - 1] ?? '').length + 1);
    expect(endLine * 1e6 + endColumn).toBeGreaterThanOrEqual(line * 1e6 + column);
  }
  expect(ok).toBe(!diagnostics.some(({ severity }) => severity === 'error'));
}

test(
  'any file is parsed, or rejected with a position inside it',
  () => {
    let parsedCount = 0;
    check(composeFileArbitrary, (text) => {
      const result = parse(text);
      expectValidPositions(text, result);
      parsedCount += result.ok ? 1 : 0;
    });
    // Otherwise the other properties would be vacuous.
    expect(parsedCount).toBeGreaterThan(RUNS / 6);
  },
  TIMEOUT_MS,
);

/** An export omits secret data, and mentions external objects only if they are used. */
const withoutSecretData = ({ secrets, ...stack }: StackSpecs): unknown => ({
  services: stack.services,
  networks: stack.networks,
  configs: stack.configs,
  secrets: secrets.flatMap(({ name, labels, data, isKept }) =>
    data === undefined && isKept !== true ? [] : [{ name, labels }],
  ),
});

test(
  'an exported stack parses to the same stack',
  () => {
    check(composeFileArbitrary, (text) => {
      const stack = stackOf(parse(text));
      fc.pre(stack !== undefined);
      const withData = <T extends { readonly data?: Uint8Array }>(payloads: readonly T[]): T[] =>
        payloads.filter(({ data }) => data !== undefined);
      const exported = exportStack({
        name: 'shop',
        services: stack.services,
        secrets: withData(stack.secrets),
        configs: withData(stack.configs),
        networks: stack.networks.map(({ spec }) => spec),
      });
      const again = parse(exported);
      expect(again.diagnostics.filter(({ severity }) => severity === 'error')).toEqual([]);
      expect(withoutSecretData(stackOf(again)!)).toEqual(withoutSecretData(stack));
    });
  },
  TIMEOUT_MS,
);

test(
  'each service round-trips through a single-service export',
  () => {
    check(composeFileArbitrary, (text) => {
      const stack = stackOf(parse(text));
      fc.pre(stack !== undefined);
      for (const spec of stack.services) {
        const single = stackOfOne(spec);
        const again = parseStack({ name: single.name, text: exportStack(single), service: spec.name });
        expect(again.diagnostics.filter(({ severity }) => severity === 'error')).toEqual([]);
        expect(stackOf(again)?.services).toEqual(single.services);
      }
    });
  },
  TIMEOUT_MS,
);

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);
const utf16 = (text: string, isLittle: boolean): Uint8Array => {
  const bytes = new Uint8Array(text.length * 2);
  const view = new DataView(bytes.buffer);
  [...Array(text.length).keys()].forEach((index) =>
    view.setUint16(index * 2, text.charCodeAt(index), isLittle),
  );
  return bytes;
};

/** The encodings that editors, Windows and web pages produce. */
const ENCODINGS: Readonly<Record<string, (text: string) => Uint8Array>> = {
  'with a byte-order mark': (text) => utf8(`\uFEFF${text}`),
  'in UTF-16 with a byte-order mark': (text) => utf16(`\uFEFF${text}`, true),
  'in big-endian UTF-16 with a byte-order mark': (text) => utf16(`\uFEFF${text}`, false),
  'with CRLF': (text) => utf8(text.replaceAll('\n', '\r\n')),
  'with CR': (text) => utf8(text.replaceAll('\n', '\r')),
  'with no-break spaces': (text) =>
    utf8(text.replace(/^[ -]+|(?<=^ *[\w-]+:) /gm, (blanks) => blanks.replaceAll(' ', '\u00A0'))),
};

test.each(Object.entries(ENCODINGS))(
  'a file parses identically %s',
  (_name, encode) => {
    check(
      composeFileArbitrary,
      (text) => {
        const decoded = decodeText(encode(text), 'compose.yaml');
        expect(decoded.ok).toBe(true);
        const again = parse(decoded.ok ? decoded.value : '');
        const first = parse(text);
        expect(messagesOf(again)).toEqual(messagesOf(first));
        expect(specsOf(again)).toEqual(specsOf(first));
      },
      VARIANT_RUNS,
    );
  },
  TIMEOUT_MS,
);

test.each(['---\n', '---\n{}\n', '---\nservices:\n', '---\n# a remark\n'])(
  'merging with an empty document changes nothing: %j',
  (empty) => {
    check(
      composeFileArbitrary,
      (text) => {
        expect(specsOf(parse(`${text}\n${empty}`))).toEqual(specsOf(parse(text)));
        expect(specsOf(parse(`${empty}${text.startsWith('%') ? '' : '---\n'}${text}`))).toEqual(
          specsOf(parse(text)),
        );
      },
      VARIANT_RUNS,
    );
  },
  TIMEOUT_MS,
);
