import { describe, expect, test } from 'vitest';

import { FILE_LABEL } from '@skep/model/stack-label';

import { exportStack } from '../export/export-stack.ts';
import { formatListing } from '../files/listing.ts';
import { parseStack, type StackInput, type StackSpecs } from '../parse-stack.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

interface FakeFile {
  readonly text?: string;
  readonly data?: Uint8Array;
  readonly mode?: number;
  readonly uid?: number;
}

interface Deployed {
  readonly result: ReturnType<typeof parseStack>;
  readonly files: Readonly<Record<string, Uint8Array>>;
  readonly messages: readonly string[];
  readonly stack: StackSpecs;
}

/** Acts as the client: parses repeatedly, and supplies the listings and files that the parser requests. */
function deploy(
  text: string,
  folder: Readonly<Record<string, FakeFile>>,
  options: Partial<StackInput> = {},
): Deployed {
  const contentOf = ({ text: content = '', data = bytes(content) }: FakeFile): Uint8Array => data;
  const files: Record<string, Uint8Array> = {};
  const supply = (path: string): Uint8Array | undefined => {
    if (!path.endsWith('/')) {
      return folder[path] && contentOf(folder[path]);
    }
    const root = path.slice(0, -1);
    const found = Object.entries(folder).flatMap(([name, file]) => {
      const { mode = 0o644, uid = 1000 } = file;
      const inner = name === root ? '' : name.startsWith(path) ? name.slice(path.length) : undefined;
      return inner === undefined ? [] : [{ path: inner, size: contentOf(file).length, mode, uid, gid: 1000 }];
    });
    return found.length === 0 ? undefined : formatListing(found);
  };
  for (;;) {
    const input = { name: 'shop', text, variables: { STACK_FOLDER: '/home/ann' }, files, ...options };
    const result = parseStack(input);
    const found = result.missing.flatMap((path) => {
      const data = files[path] === undefined ? supply(path) : undefined;
      return data === undefined ? [] : [[path, data] as const];
    });
    if (found.length === 0) {
      return {
        result,
        files,
        messages: result.diagnostics.map(({ message }) => message),
        stack: stackOf(result),
      };
    }
    Object.assign(files, Object.fromEntries(found));
  }
}

const stackOf = (result: ReturnType<typeof parseStack>): StackSpecs => {
  if (!result.ok) {
    throw new Error(result.diagnostics.map(({ message }) => message).join('\n'));
  }
  return result.stack;
};

const web = (volume: string): string =>
  `services:\n  web:\n    image: nginx\n    volumes:\n      - ${volume}\n`;
const containerOf = ({ services }: StackSpecs) => services[0]?.task.container;

describe('a relative bind mount of a file', () => {
  test('becomes a config at the same target if it is read-only', () => {
    const { stack, messages } = deploy(web('./nginx.conf:/etc/nginx/nginx.conf:ro'), {
      'nginx.conf': { text: 'events {}' },
    });
    expect(messages).toEqual([]);
    expect(stack.configs).toMatchObject([{ name: 'shop_nginx.conf', data: bytes('events {}') }]);
    expect(containerOf(stack)).toMatchObject({
      configs: [
        {
          configName: 'shop_nginx.conf',
          file: { name: '/etc/nginx/nginx.conf', uid: '0', gid: '0', mode: 0o444 },
        },
      ],
    });
    expect(containerOf(stack)?.mounts).toBeUndefined();
    expect(stack.variables).toEqual([]);
  });

  test.each<[string, string, FakeFile, string, boolean]>([
    [
      'a text',
      './a:/a',
      { text: 'x' },
      './a is copied into the stack and is read-only; add :ro to confirm, or :rw',
      true,
    ],
    ['a long form', '{type: bind, source: ./a, target: /a, read_only: true}', { text: 'x' }, '', true],
    ['read-only data', './a:/a:ro', { data: new Uint8Array([0, 1]) }, '', true],
    ['an explicit rw', './a:/a:rw', { text: 'x' }, '/home/ann/a is a host path that pins web', false],
    [
      'an explicit rw in the long form',
      '{type: bind, source: ./a, target: /a, read_only: false}',
      { text: 'x' },
      '/home/ann/a is a host path that pins web',
      false,
    ],
    ['an empty file', './a:/a', {}, 'it is empty', false],
    ['an empty file, read-only', './a:/a:ro', {}, 'it is empty', false],
    [
      'a private file',
      './a:/a',
      { text: 'x', mode: 0o600 },
      'it is not world-readable; add :ro to copy it',
      false,
    ],
    [
      'data',
      './a:/a',
      { data: new Uint8Array([0, 1]) },
      'it is binary or larger than 1 MiB; add :ro to copy it',
      false,
    ],
    [
      'a large file',
      './a:/a:ro',
      { data: new Uint8Array(1_024_000).fill(65) },
      'a exceeds the 1000 KiB limit',
      false,
    ],
  ])('%s', (_name, volume, file, message, isBundled) => {
    const { stack, messages, files } = deploy(web(volume), { a: file });
    expect(messages).toHaveLength(message === '' ? 0 : 1);
    expect(messages.join()).toContain(message);
    expect(stack.configs).toHaveLength(isBundled ? 1 : 0);
    // The manager receives only the used files, and must report the same diagnostics.
    const sent = Object.fromEntries(Object.entries(files).filter(([path]) => stack.files.includes(path)));
    const input = { name: 'shop', text: web(volume), variables: { STACK_FOLDER: '/home/ann' }, files: sent };
    expect(parseStack(input).diagnostics.map(({ message }) => message)).toEqual(messages);
    expect(containerOf(stack)?.mounts?.map(({ source }) => source)).toEqual(
      isBundled ? undefined : ['/home/ann/a'],
    );
  });

  test('becomes a secret with the same owner if it is private and read-only', () => {
    const { stack } = deploy(web('./key.pem:/key.pem:ro'), {
      'key.pem': { text: 'k', mode: 0o600, uid: 999 },
    });
    expect(stack.configs).toEqual([]);
    expect(stack.secrets).toMatchObject([{ name: 'shop_key.pem' }]);
    expect(containerOf(stack)?.secrets?.[0]?.file).toEqual({
      name: '/key.pem',
      uid: '999',
      gid: '1000',
      mode: 0o400,
    });
  });

  test('stays executable', () => {
    const { stack } = deploy(web('./run.sh:/run.sh:ro'), { 'run.sh': { text: '#!/bin/sh', mode: 0o755 } });
    expect(containerOf(stack)?.configs?.[0]?.file.mode).toBe(0o555);
  });

  test('is copied even if no listing was sent', () => {
    const files = { './a': bytes('x') };
    const result = parseStack({ name: 'shop', text: web('./a:/a:ro'), files });
    expect(stackOf(result).configs).toMatchObject([{ name: 'shop_a', data: bytes('x') }]);
    expect(result.missing).toEqual(['a/']);
  });
});

describe('a relative bind mount of a directory', () => {
  const folder = {
    'conf.d/a.conf': { text: 'a' },
    'conf.d/more/b.conf': { text: 'b' },
    'conf.d/.keep': {},
    'other/a.conf': { text: 'c' },
  };

  test('becomes configs over a tmpfs if it is read-only', () => {
    const { stack, messages } = deploy(web('./conf.d:/etc/conf.d/:ro'), folder);
    expect(messages).toEqual([]);
    expect(stack.configs.map(({ name }) => name)).toEqual(['shop_conf.d_a.conf', 'shop_conf.d_more_b.conf']);
    expect(containerOf(stack)?.configs?.map(({ file }) => file.name)).toEqual([
      '/etc/conf.d/a.conf',
      '/etc/conf.d/more/b.conf',
    ]);
    expect(containerOf(stack)?.mounts).toEqual([
      { type: 'tmpfs', target: '/etc/conf.d', readOnly: true, tmpfs: { mode: 0o755 } },
    ]);
  });

  test('keeps its empty files', () => {
    const { stack, messages } = deploy(web('./conf.d:/etc/conf.d:ro'), { ...folder, 'conf.d/flag': {} });
    expect(messages).toEqual([]);
    expect(stack.configs.find(({ name }) => name === 'shop_conf.d_flag')?.data).toEqual(new Uint8Array());
    const empty =
      'services: {web: {image: a, configs: [a]}}\nconfigs: {a: {content: "", labels: {skep.file: a}}}';
    expect(stackOf(parseStack({ name: 'shop', text: empty })).configs[0]?.data).toEqual(new Uint8Array());
  });

  test('stays a host path without :ro, and its files are not requested', () => {
    const { files, messages } = deploy(web('./conf.d:/etc/conf.d'), folder);
    expect(messages).toEqual([
      '/home/ann/conf.d is a host path that pins web to the node that has it, and is created if it is missing: it is a directory and may hold data; add :ro to copy its files into the stack',
    ]);
    expect(Object.keys(files)).toEqual(['conf.d/']);
  });

  test('stays a host path if it has too many files', () => {
    const many = Object.fromEntries(
      Array.from({ length: 101 }, (_, index) => [`html/${String(index)}`, { text: 'x' }]),
    );
    const { stack, messages } = deploy(web('./html:/html:ro'), many);
    expect(messages[0]).toMatch(/: the stack would exceed its limit of 100 copied files or 1 MiB$/);
    expect(stack.configs).toEqual([]);
  });

  test('gives its files unique config names', () => {
    const long = `${'x'.repeat(70)}.conf`;
    const text = `${web('./a:/a:ro')}      - ./a_b:/a_b:ro\n      - ./${long}:/long:ro\nconfigs: {c: {content: x}}\n`;
    const { stack } = deploy(text, {
      'a/b': { text: '1' },
      a_b: { text: '2' },
      [long]: { text: '3' },
      'a/c': { text: '4' },
    });
    const names = stack.configs.map(({ name }) => name);
    expect(names.slice(0, 3)).toEqual(['shop_c', 'shop_a_b', 'shop_a_c']);
    expect(names[3]).toMatch(/^shop_a_b-[0-9a-f]{8}$/);
    expect(names[4]).toMatch(/^shop_x{45}-[0-9a-f]{8}$/);
  });
});

describe('a stack with bundled files', () => {
  const text = `${web('./conf.d:/etc/conf.d:ro')}      - ./site.conf:/site.conf\n      - ./key:/key:ro\n`;
  const { stack } = deploy(text, {
    'conf.d/a.sh': { text: 'a', mode: 0o755 },
    'site.conf': { text: 'b' },
    key: { text: 'k', mode: 0o440 },
  });
  const kept = new Map(
    [...stack.configs, ...stack.secrets].map(({ name, labels }) => [name, labels[FILE_LABEL]]),
  );

  test('keeps them when only the Compose file is sent', () => {
    const again = stackOf(parseStack({ name: 'shop', text, kept }));
    expect(again.services).toEqual(stack.services);
    expect([...again.configs, ...again.secrets].map(({ name, isKept }) => [name, isKept])).toEqual(
      [...kept.keys()].map((name) => [name, true]),
    );
  });

  test('round-trips through an export', () => {
    const source = exportStack({
      name: 'shop',
      services: stack.services,
      networks: stack.networks.map(({ spec }) => spec),
      secrets: stack.secrets.map(({ name, labels }) => ({ name, labels })),
      configs: stack.configs,
    });
    const again = stackOf(parseStack({ name: 'shop', text: source, kept }));
    expect(again.services).toEqual(stack.services);
    expect(again.configs).toEqual(stack.configs);
    expect(again.secrets.map(({ labels }) => labels)).toEqual(stack.secrets.map(({ labels }) => labels));
  });

  test('keeps the template driver of a secret through an export', () => {
    const secrets = [{ name: 'shop_s', templating: 'golang' as const }];
    const source = exportStack({
      name: 'shop',
      services: stack.services,
      networks: [],
      secrets,
      configs: [],
    });
    const again = parseStack({ name: 'shop', text: source, kept: new Map([['shop_s', undefined]]) });
    expect(stackOf(again).secrets[0]).toMatchObject({ templating: 'golang', isKept: true });
  });

  test('keeps a binary config through an export', () => {
    const configs = [{ name: 'shop_logo', data: new Uint8Array([0, 255]) }];
    const { services } = stack;
    const source = exportStack({ name: 'shop', services, networks: [], secrets: [], configs });
    const again = parseStack({
      name: 'shop',
      text: source,
      kept: new Map([...kept, ['shop_logo', undefined]]),
    });
    expect(stackOf(again).configs[0]).toMatchObject({ name: 'shop_logo', isKept: true });
  });
});

test('without a host directory, as with Git sync, the error mentions :ro or submodules', () => {
  const folder = { 'pages/index.html': { text: 'Hello' } };
  const fromGit = (volume: string) => () => deploy(web(volume), folder, { variables: {} });
  expect(fromGit('./pages:/pages')).toThrow(
    /cannot be sent with the stack: it is a directory and may hold data; add :ro/,
  );
  expect(fromGit('./theme:/theme:ro')).toThrow('Git sync cannot use submodules');
});
