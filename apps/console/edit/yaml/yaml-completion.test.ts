import { describe, expect, test } from 'vitest';

import { NO_NAMES } from './live-names.ts';
import { externalDeclaration, suggestionsAt } from './yaml-completion.ts';

const WEB = 'services:\n  web:\n    image: nginx\n';
const LIVE = {
  ...NO_NAMES,
  images: ['nginx:1.28', 'redis:8'],
  networks: ['proxy'],
  secrets: ['tls_key'],
  constraints: ['node.labels.disk == ssd'],
};

function suggest(marked: string) {
  const offset = marked.indexOf('|');
  return suggestionsAt(marked.slice(0, offset) + marked.slice(offset + 1), offset, LIVE)?.items ?? [];
}
const labels = (marked: string) => suggest(marked).map(({ label }) => label);

describe('keys', () => {
  test('omits existing keys and lists required keys first', () => {
    expect(labels('services:\n  web:\n    |\n')[0]).toBe('image');
    expect(labels(`${WEB}    |\n`)).not.toContain('image');
    expect(labels(`${WEB}    |\n`)).toContain('deploy');
  });

  test('omits unsupported keys', () => {
    expect(labels(`${WEB}    |\n`)).not.toContain('provider');
  });

  test.each([
    ['deploy', 'deploy:\n      '],
    ['ports', 'ports:\n      - '],
    ['tty', 'tty: '],
  ])('inserts %s with the start of its value', (key, insert) => {
    expect(suggest(`${WEB}    |\n`).find(({ label }) => label === key)?.insert).toBe(insert);
    expect(suggest(`${WEB}    |: x\n`).find(({ label }) => label === key)?.insert).toBe(key);
  });
});

test.each([
  ['an enumeration', `${WEB}    deploy:\n      mode: |\n`, 'global'],
  ['a boolean', `${WEB}    read_only: |\n`, 'true'],
  ['an image in use', 'services:\n  web:\n    image: re|\n', 'redis:8'],
  ['a network of the cluster', `${WEB}    networks: [|]\n`, 'proxy'],
  ['a secret of the cluster', `${WEB}    secrets:\n      - t|\n`, 'tls_key'],
  ['a constraint', `${WEB}    deploy: {placement: {constraints: [|]}}\n`, 'node.labels.disk == ssd'],
  ['another service', `${WEB}    depends_on:\n      - |\n  db: {image: x}\n`, 'db'],
  ['a volume of the file', `${WEB}    volumes:\n      - |\nvolumes:\n  data:\n`, 'data'],
])('values: %s', (_name, marked, label) => {
  expect(labels(marked)).toContain(label);
});

test('suggests nothing for a complete value, so that Enter ends the line', () => {
  expect(labels(`${WEB}    deploy:\n      mode: global|\n`)).toEqual([]);
});

describe('declares a cluster object as external', () => {
  const apply = (text: string) => {
    const { at, insert } = externalDeclaration(text, 'secrets', 'tls_key') ?? { at: 0, insert: '' };
    return text.slice(0, at) + insert + text.slice(at);
  };

  test.each([
    ['without such a section', WEB, `${WEB}secrets:\n  tls_key:\n    external: true\n`],
    [
      'in an existing section',
      'secrets:\n    a: {file: a}\n',
      'secrets:\n    tls_key:\n      external: true\n    a: {file: a}\n',
    ],
    ['not if it is already declared', 'secrets:\n  tls_key: {file: a}\n', 'secrets:\n  tls_key: {file: a}\n'],
    ['not in an inline section', 'secrets: {a: {file: a}}\n', 'secrets: {a: {file: a}}\n'],
  ])('%s', (_name, text, expected) => {
    expect(apply(text)).toBe(expected);
  });
});
