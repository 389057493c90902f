import { describe, expect, test } from 'vitest';

import { parseStack } from '../parse-stack.ts';
import { keyHelp as en } from './key-help-en.ts';
import { keyHelp as fr } from './key-help-fr.ts';
import { helpEntry } from './key-help.ts';
import { allKeys, keyAt, suggestKeys, completionsAt } from './key-tree.ts';

const keysAt = (...path: (string | number)[]) => completionsAt(path).keys.map(({ key }) => key);

describe('completions at a path', () => {
  test('lists the keys below user-defined names', () => {
    expect(keysAt()).toContain('services');
    expect(keysAt('services')).toEqual([]);
    expect(keysAt('services', 'web')).toContain('image');
    expect(keysAt('services', 'web', 'deploy', 'placement')).toContain('constraints');
    expect(keysAt('services', 'web', 'no-such-key')).toEqual([]);
  });

  test('lists the keys of list items with short and long syntax', () => {
    expect(keysAt('services', 'web', 'ports', 0)).toContain('published');
    expect(keysAt('services', 'web', 'env_file')).toContain('path');
    expect(keysAt('services', 'web', 'env_file', 3)).toContain('path');
    expect(keysAt('services', 'web', 'ports')).toEqual([]);
  });

  test.each([
    ['an enumeration', ['deploy', 'update_config', 'order'], ['stop-first', 'start-first']],
    ['yes or no', ['read_only'], ['true', 'false']],
    ['one of two forms', ['gpus'], ['all']],
    ['any text', ['image'], []],
  ])('%s', (_name, path, words) => {
    expect(completionsAt(['services', 'web', ...path]).words).toEqual(words);
  });
});

test('keyAt returns the value type and the effect of a key', () => {
  expect(keyAt(['services', 'web', 'ports'])).toMatchObject({ name: 'services.ports', holds: 'list' });
  expect(keyAt(['services', 'web', 'environment'])).toMatchObject({ holds: 'map' });
  expect(keyAt(['services', 'web', 'provider'])).toMatchObject({ effect: 'refused' });
  expect(keyAt(['services', 'web'])).toBeUndefined();
});

test('suggests a correction only for a mistyped key', () => {
  expect(suggestKeys(['services', 'web', 'deploy', 'replica'])).toEqual(['replicas']);
  expect(suggestKeys(['services', 'web', 'image'])).toEqual([]);
  expect(suggestKeys(['services', 'web', 'x-imag'])).toEqual([]);
  expect(suggestKeys(['services', 'wbe'])).toEqual([]);
});

/** For each required key, a file that lacks it. */
const WITHOUT: Readonly<Record<string, string>> = {
  services: 'volumes: {data: {}}',
  'services.image': 'services: {web: {tty: true}}',
  'services.ports.target': 'services: {web: {image: nginx, ports: [{published: 80}]}}',
  'services.volumes.target': 'services: {web: {image: nginx, volumes: [{type: volume, source: data}]}}',
  'services.secrets.source': 'services: {web: {image: nginx, secrets: [{target: key}]}}',
  'services.configs.source': 'services: {web: {image: nginx, configs: [{target: /key}]}}',
};

test.each(allKeys().filter(({ isRequired }) => isRequired))('rejects a file without $name', ({ name }) => {
  expect(parseStack({ name: 'shop', text: WITHOUT[name] ?? '' }).ok).toBe(false);
});

describe.each([
  ['English', en],
  ['French', fr],
])('help in %s', (_name, help) => {
  const entries = allKeys().map(({ name }) => helpEntry(help, name) ?? `missing: ${name}`);

  test('covers every key and has no unused entries', () => {
    expect(new Set(entries)).toEqual(new Set(Object.keys(help)));
  });
});
