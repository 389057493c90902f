import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { UNCHANGED } from '@skep/model/unchanged';

import { parseStack } from '../parse-stack.ts';
import { withoutSecrets } from './stored-text.ts';

const WEB = 'services:\n  web:\n    image: "web:${TAG}"\n    secrets: [pw]\n';

const parse = (
  text: string,
  {
    variables,
    ...options
  }: { variables?: Record<string, string>; kept?: ReadonlyMap<string, undefined> } = {},
) => parseStack({ name: 'shop', text, variables: { TAG: '1', ...variables }, ...options });

describe('the stored Compose file', () => {
  test.each<[string, string]>([
    ['a plain scalar', 'secrets:\n  pw:\n    content: PLANTED # why\n'],
    ['a quoted scalar', 'secrets: {pw: {content: "PLANTED \\"x\\""}}\n'],
    ['a block scalar', 'secrets:\n  pw:\n    content: |\n      one\n      PLANTED\n    labels: {a: b}\n'],
    ['an anchor elsewhere', 'x-pw: &pw PLANTED\nsecrets: {pw: {content: *pw}}\n'],
    ['a merged mapping', 'x-base: &base {content: PLANTED}\nsecrets:\n  pw:\n    <<: *base\n'],
    ['a merge key with its tag', 'x-b: &b {content: PLANTED}\nsecrets:\n  pw:\n    !!merge <<: *b\n'],
    ['a list of merged mappings', 'x-b: &b {content: PLANTED}\nsecrets:\n  pw:\n    <<: [*b]\n'],
    ['a default of a variable', 'secrets:\n  pw: {content: "${PW:-PLANTED}"}\n'],
    ['a key in quotes', '"secrets":\n  "pw": {"content": "PLANTED"}\n'],
    ['a copy in a comment', '# PLANTED is new\nsecrets:\n  pw: {content: PLANTED}\n'],
    ['a secret commented out', 'secrets:\n  pw:\n    # content: PLANTED\n    content: other\n'],
  ])('contains no secret: %s', (_name, secrets) => {
    const result = parse(WEB + secrets, { variables: { TAG: '1' } });
    expect(result.diagnostics).toEqual([]);
    const stored = result.ok ? result.stack.stored : undefined;
    expect(stored?.source).not.toContain('PLANTED');
    expect(stored?.source.startsWith(WEB)).toBe(true);
    expect(withoutSecrets(WEB + secrets, { TAG: '1' })).toEqual(stored);
    expect(withoutSecrets(stored!.source, stored!.variables)).toEqual(stored);
    const again = parse(stored!.source, {
      variables: stored!.variables,
      kept: new Map([['shop_pw', undefined]]),
    });
    expect(again.diagnostics).toEqual([]);
    expect(again.ok && again.stack.secrets).toMatchObject([{ name: 'shop_pw', isKept: true }]);
    expect(again.ok && again.stack.services).toEqual(result.ok && result.stack.services);
  });

  test('keeps only the variables that it uses, and masks those that feed a secret', () => {
    const text = `${WEB}secrets:\n  pw: {environment: DB_PW}\n  two: {content: "\${TWO}"}\n`;
    const variables = { TAG: '1', DB_PW: 'PLANTED', TWO: 'PLANTED', HOME: '/root' };
    const result = parse(text, { variables });
    const stored = result.ok ? result.stack.stored : undefined;
    expect(stored).toEqual({ source: text, variables: { TAG: '1', DB_PW: UNCHANGED, TWO: UNCHANGED } });
    const kept = new Map([
      ['shop_pw', undefined],
      ['shop_two', undefined],
    ]);
    const again = parse(text, { variables: stored!.variables, kept });
    expect(again.ok && again.stack.secrets.map(({ isKept }) => isKept)).toEqual([true, true]);
  });

  test('keeps the implicit variables', () => {
    const variables = { COMPOSE_PROFILES: 'test', STACK_FOLDER: '/srv', STACK_IMAGES: 'web@sha256:1' };
    expect(withoutSecrets(WEB, { ...variables, HOME: '/root' }).variables).toEqual(variables);
  });

  test('is discarded if it is not valid YAML', () => {
    expect(withoutSecrets('secrets: {a: {content: PLANTED').source).not.toContain('PLANTED');
    expect(withoutSecrets('['.repeat(20_000)).source).toContain('not stored');
  });

  test('is unchanged if there are no secrets', () => {
    const word = fc.constantFrom('# a', '"# b"', 'x', "'y # z'", '|\n    # c\n    d', 'e # f', '[1, "#"]');
    fc.assert(
      fc.property(fc.array(word, { minLength: 1 }), (words) => {
        const text = words.map((value, index) => `k${String(index)}: ${value}\n`).join('');
        expect(withoutSecrets(text).source).toBe(text);
      }),
    );
  });
});

describe('the <unchanged> placeholder', () => {
  const text = `${WEB}secrets: {pw: {content: ${UNCHANGED}}}\n`;

  test('requires the secret to exist, if the existing secrets are known', () => {
    expect(parse(text).ok).toBe(true);
    const rejected = parse(text, { kept: new Map() });
    expect(rejected.diagnostics.at(-1)).toMatchObject({
      line: 5,
      message: expect.stringMatching(/enter the value/) as string,
    });
  });

  test('an existing secret needs neither its file nor its variable', () => {
    const kept = new Map([['shop_pw', undefined]]);
    for (const from of ['file: ./pw', 'environment: PW']) {
      const source = `${WEB}secrets: {pw: {${from}}}\n`;
      expect([parse(source, { kept }).ok, parse(source, { kept: new Map() }).ok]).toEqual([true, false]);
    }
  });

  test('is rejected outside secret content', () => {
    const environment = `services: {web: {image: a, environment: {PW: "${UNCHANGED}"}}}\n`;
    expect(parse(environment).diagnostics[0]?.message).toMatch(/enter the value again/);
    const passed = 'services: {web: {image: a, environment: [PW]}}\n';
    expect(parse(passed, { variables: { PW: UNCHANGED } }).diagnostics[0]?.message).toMatch(/set it again/);
  });
});

test.each([
  `${WEB}secrets: {pw: {content: "PLANTED$"}}\n`,
  `${WEB}secrets: {pw: {content: "PLANTED$%"}}\n`,
  `${WEB}secrets: {pw: {content: "PLANTED\${A"}}\n`,
  `${WEB}secrets: {pw: {content: "\${A B:-PLANTED}"}}\n`,
  `${WEB}secrets: {pw: {content: [PLANTED]}}\n`,
  `${WEB}secrets: {pw: PLANTED}\n`,
  `${WEB}secrets: PLANTED\n`,
  `${WEB}secrets: {pw: {content: "x"} PLANTED}\n`,
  `${WEB}secrets:\n  pw:\n    content: a\n   PLANTED: "PLANTED\n`,
  'services: {web: {image: a, environment: {PW: [PLANTED]}}}\n',
  'services: {web: {image: "a:${A:?${PW}}"}}\n',
  'services: {web: {image: a, deploy: {replicas: "${PW}"}}}\n',
])('no diagnostic quotes a secret: %s', (text) => {
  const { diagnostics } = parse(text, { variables: { PW: 'PLANTED' } });
  expect(JSON.stringify(diagnostics.map(({ message }) => message))).not.toContain('PLANTED');
});

test.each<[string, string]>([
  ['nested lists', `a: ${'['.repeat(3000)}${']'.repeat(3000)}`],
  ['anchors', Array.from({ length: 1500 }, (_, i) => `a${String(i)}: &a${String(i)} x`).join('\n')],
  ['unknown keys', Array.from({ length: 20_000 }, (_, i) => `k${String(i)}: 1`).join('\n')],
  ['duplicate keys', 'k: 1\n'.repeat(20_000)],
  [
    'services',
    `services:\n${Array.from({ length: 2000 }, (_, i) => `  s${String(i)}: {image: a}`).join('\n')}`,
  ],
  ['unset variables', `services: {a: {image: a, command: [${'"$A",'.repeat(20_000)}]}}`],
])('too many %s produce at most 100 diagnostics', (_name, text) => {
  const { diagnostics } = parse(text);
  expect(diagnostics.length).toBeGreaterThan(0);
  expect(diagnostics.length).toBeLessThanOrEqual(100);
});
