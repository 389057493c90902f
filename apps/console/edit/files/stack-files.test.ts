import { describe, expect, test } from 'vitest';

import { ENDPOINTS, STACK_SOURCE_BYTES_MAX } from '@skep/contract';

import {
  FILE_BYTES_MAX,
  SOURCE_BYTES_MAX,
  isPathReferenced,
  joinLayers,
  assignPickedFiles,
  matchFiles,
  classifyFiles,
  missingPaths,
  suggestedName,
  textOf,
  usedVariables,
  type LocalFile,
} from './stack-files.ts';

function file(path: string, text = ''): LocalFile {
  return { path, bytes: new TextEncoder().encode(text) };
}

function classify(files: readonly LocalFile[], text = '') {
  const { layers, environments, others } = classifyFiles(files, text);
  const paths = (list: readonly LocalFile[]) => list.map(({ path }) => path);
  return { layers: paths(layers), environments: paths(environments), others: paths(others) };
}

const WEB = 'services:\n  web:\n    image: nginx\n';

describe('classifyFiles', () => {
  test('orders the override after the compose file and recognizes .env', () => {
    const files = [
      file('.env', 'A=1'),
      file('compose.override.yaml', `# over compose.yaml\n${WEB}`),
      file('compose.yaml', WEB),
    ];
    expect(classify(files)).toEqual({
      layers: ['compose.yaml', 'compose.override.yaml'],
      environments: ['.env'],
      others: [],
    });
  });

  test('does not treat referenced files as layers or variable files', () => {
    const text = `${WEB}    env_file: web.env\nconfigs:\n  rules: { file: ./conf/rules.yml }\ninclude: [db.yaml]\n`;
    const files = [
      file('rules.yml', 'groups: []'),
      file('shop.yaml', text),
      file('web.env'),
      file('db.yaml', WEB),
    ];
    expect(classify(files)).toEqual({
      layers: ['shop.yaml'],
      environments: [],
      others: ['rules.yml', 'web.env', 'db.yaml'],
    });
  });

  test('treats a YAML file as a layer unless the editor text references it', () => {
    const text = `${WEB}configs: { rules: { file: rules.yml } }`;
    expect(classify([file('rules.yml')], text).layers).toEqual([]);
    expect(classify([file('other.yml')], text).layers).toEqual(['other.yml']);
  });
});

test('joins layers into one multi-document text', () => {
  expect(joinLayers([file('a.yaml', 'a: 1'), file('b.yaml', 'b: 2')])).toBe('a: 1\n---\nb: 2');
});

test('decodes UTF-16 with a BOM and rejects invalid UTF-8', () => {
  const utf16 = Uint8Array.from([0xff, 0xfe, 0x61, 0, 0xe9, 0]);
  expect(textOf({ path: 'a', bytes: utf16 })).toBe('aé');
  expect(textOf({ path: 'a', bytes: Uint8Array.from([0xe9, 0x61]) })).toBeUndefined();
});

test.each([
  ['shop.yaml', 'shop'],
  ['my shop.stack.yml', 'my-shop'],
  ['compose.yaml', undefined],
  ['blog/docker-compose.yml', 'blog'],
])('%s suggests the name %s', (path, name) => {
  expect(suggestedName(file(path))).toBe(name);
});

describe('files that the manager requests', () => {
  const paths = (placed: readonly (readonly [string, LocalFile])[]) =>
    placed.map(([path, { path: given }]) => `${path} = ${given}`);

  test('are matched by name and the longest common path suffix', () => {
    const given = [file('web/nginx.conf'), file('api/nginx.conf'), file('app.conf')];
    expect(paths(matchFiles(['./api/nginx.conf', 'conf/app.conf', 'conf/none.conf'], given))).toEqual([
      './api/nginx.conf = api/nginx.conf',
      'conf/app.conf = app.conf',
    ]);
  });

  test('can be a directory if a service mounts the path', () => {
    const given = [file('site/conf.d/a.conf'), file('site/conf.d/more/b.conf'), file('nginx.conf')];
    expect(paths(matchFiles(['conf.d/', 'nginx.conf/'], given))).toEqual([
      'conf.d/a.conf = site/conf.d/a.conf',
      'conf.d/more/b.conf = site/conf.d/more/b.conf',
      'nginx.conf = nginx.conf',
    ]);
  });

  test('can be picked under any name', () => {
    expect(paths(assignPickedFiles('./page.html', [file('new.html')]))).toEqual(['./page.html = new.html']);
    expect(paths(assignPickedFiles('nginx.conf/', [file('my.conf')]))).toEqual(['nginx.conf = my.conf']);
    expect(paths(assignPickedFiles('conf.d/', [file('my.conf')]))).toEqual(['conf.d/my.conf = my.conf']);
  });

  test('are reported as missing until sent, except for .env', () => {
    const requested = ['.env', 'db/.env', 'conf.d/', 'a.conf', 'b.conf'];
    expect(missingPaths(requested, ['conf.d/x', 'a.conf'])).toEqual(['b.conf']);
  });

  test('count as referenced only while a text mentions them', () => {
    const texts = ['volumes: ["./conf.d:/etc/conf.d:ro"]'];
    expect(isPathReferenced('./conf.d/a.conf', texts)).toBe(true);
    expect(isPathReferenced('./other/a.conf', texts)).toBe(false);
  });
});

test('sends only the variables that the texts use', () => {
  const values = { A: '1', B: '2', C: '3', COMPOSE_PROFILES: 'debug' };
  expect(usedVariables(['image: a:${A}', 'image: b:$B'], values)).toEqual({
    A: '1',
    B: '2',
    COMPOSE_PROFILES: 'debug',
  });
});

test('the size limits match the contract', () => {
  expect(SOURCE_BYTES_MAX).toBe(STACK_SOURCE_BYTES_MAX);
  const accepts = (bytes: number) =>
    ENDPOINTS.planStack.body.safeParse({
      source: 'services: {}',
      files: { big: btoa('a'.repeat(bytes)) },
    }).success;
  expect([accepts(FILE_BYTES_MAX), accepts(FILE_BYTES_MAX + 1)]).toEqual([true, false]);
});
