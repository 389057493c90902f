import { describe, expect, test } from 'vitest';

import { keyRangeAt, outlineOf, cursorContextAt } from './yaml-cursor.ts';

/** `|` marks the cursor. */
function contextIn(marked: string): ReturnType<typeof cursorContextAt> {
  const offset = marked.indexOf('|');
  return cursorContextAt(marked.slice(0, offset) + marked.slice(offset + 1), offset);
}

const WEB = 'services:\n  web:\n    image: nginx\n';

describe('cursor in a key', () => {
  test.each([
    ['on a new line', `${WEB}    rep|`, 'services.web', ['image']],
    ['on an empty line', `${WEB}    |\n`, 'services.web', ['image']],
    [
      'between other keys',
      `services:\n  web:\n    im|\n    tty: true\n  db:\n    image: x\n`,
      'services.web',
      ['tty'],
    ],
    ['in a nested mapping', `${WEB}    deploy:\n      |\n  db: {image: x}\n`, 'services.web.deploy', []],
    ['at the top', `${WEB}vol|`, '', ['services']],
    ['in an empty text', '|', '', []],
    ['in a list', `${WEB}    ports:\n      - target: 80\n        pu|\n`, 'services.web.ports.0', ['target']],
    ['in braces', 'services: {web: {image: nginx, rep|}}', 'services.web', ['image']],
    ['in unclosed braces', 'services:\n  web: {image: nginx, rep|', 'services.web', ['image']],
    ['after a comment', `${WEB}    # how many\n    rep|`, 'services.web', ['image']],
    [
      'with CRLF line endings',
      `${WEB}    rep|\n    tty: true\n`.replaceAll('\n', '\r\n'),
      'services.web',
      ['image', 'tty'],
    ],
    ['in a second document', `${WEB}---\nservices:\n  web:\n    |\n`, 'services.web', []],
    [
      'next to a merge key',
      `x-base: &base {tty: true}\nservices:\n  web:\n    <<: *base\n    im|\n`,
      'services.web',
      ['<<'],
    ],
    [
      'in an anchored extension field',
      `x-base: &base\n  im|\nservices:\n  web:\n    <<: *base\n`,
      'services.web',
      [],
    ],
    [
      'in a nested anchor',
      `x-all:\n  deploy: &d\n    rep|\nservices:\n  web:\n    deploy: *d\n`,
      'services.web.deploy',
      [],
    ],
  ])('%s', (_name, marked, path, siblings) => {
    const context = contextIn(marked);
    expect(context).toMatchObject({ kind: 'key', siblings });
    expect(context?.path.join('.')).toBe(path);
  });

  test('covers the entire key and detects its colon', () => {
    const context = contextIn(`${WEB}    re|plica: 2\n`);
    expect(context).toMatchObject({ typed: 're', hasColon: true, isAlone: false });
    expect((context?.to ?? 0) - (context?.from ?? 0)).toBe('replica'.length);
  });
});

describe('cursor in a value', () => {
  test.each([
    ['after its key', `${WEB}    restart: al|\n`, 'services.web.restart'],
    ['when empty', `${WEB}    restart: |\n`, 'services.web.restart'],
    ['with colons and slashes', 'services:\n  web:\n    image: registry:5000/te|\n', 'services.web.image'],
    ['in quotes', `${WEB}    restart: "al|"\n`, 'services.web.restart'],
    ['in brackets', `${WEB}    networks: [front, ba|]\n`, 'services.web.networks.1'],
    ['in braces', `${WEB}    deploy: {mode: gl|}\n`, 'services.web.deploy.mode'],
  ])('%s', (_name, marked, path) => {
    const context = contextIn(marked);
    expect(context?.kind).toBe('value');
    expect(context?.path.join('.')).toBe(path);
  });

  test('a list item can become a mapping or stay a scalar', () => {
    expect(contextIn(`${WEB}    networks:\n      - fr|\n`)).toMatchObject({
      kind: 'key',
      isAlone: true,
      path: ['services', 'web', 'networks', 0],
    });
  });
});

test.each([
  ['a comment', `${WEB}    # rep|\n`],
  ['a comment after a value', 'services:\n  web:\n    image: nginx # st|\n'],
  ['a block scalar', 'configs:\n  page:\n    content: |-\n      im|\n'.replace('|-', '>-')],
  ['the middle of a scalar', `${WEB}    command: nginx -g da|\n`],
])('returns undefined in %s', (_name, marked) => {
  expect(contextIn(marked)).toBeUndefined();
});

test('finds the key at an offset, with its path', () => {
  const text = `${WEB}    deploy: {replicas: 2}\n`;
  expect(keyRangeAt(text, text.indexOf('plicas'))?.path).toEqual(['services', 'web', 'deploy', 'replicas']);
  expect(keyRangeAt(text, text.indexOf('nginx') + 1)).toBeUndefined();
});

test('outlines an incomplete file', () => {
  const text = `${WEB}  db:\n    image: x\nvolumes:\n  data:\nsecr`;
  expect(outlineOf(text).map(({ section, name }) => `${section}.${name}`)).toEqual([
    'services.web',
    'services.db',
    'volumes.data',
  ]);
});
