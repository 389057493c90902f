import { describe, expect, test } from 'vitest';

import { bootstrapArguments, sourcesFor } from './bootstrap.ts';

const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';

describe('sourcesFor', () => {
  test("returns only the host's Debian 12 mirrors, without duplicates", () => {
    const targets = [
      'http://mirror.test/debian/ bookworm main',
      'http://mirror.test/debian/ bookworm main',
      'http://mirror.test/debian/ bookworm contrib',
      'http://mirror.test/debian/ bookworm-backports main',
      'http://mirror.test/debian-security bookworm-security main',
      'http://packages.test/nodejs bookworm main',
    ].join('\n');
    expect(sourcesFor(targets)).toEqual([
      `deb [signed-by=${KEYRING}] http://mirror.test/debian/ bookworm main`,
      `deb [signed-by=${KEYRING}] http://mirror.test/debian-security bookworm-security main`,
    ]);
  });

  test('returns nothing on another release, so that mmdebstrap uses its default mirror', () => {
    expect(sourcesFor('http://archive.test/ubuntu noble main\n')).toEqual([]);
    expect(sourcesFor('http://mirror.test/debian-security bookworm-security main')).toEqual([]);
    expect(sourcesFor('')).toEqual([]);
  });
});

test('the arguments end with the release, the directory and the sources', () => {
  const system = { architecture: 'amd64', packages: ['udev'], options: [] };
  expect(bootstrapArguments('/made', ['deb a', 'deb b'], system).slice(-4)).toEqual([
    'bookworm',
    '/made',
    'deb a',
    'deb b',
  ]);
});
