import { describe, expect, test } from 'vitest';

import { checkPlatform, readPlatform } from './image-platform.ts';

describe('readPlatform', () => {
  test.each([
    ['{"os":"linux","architecture":"arm64"}', { os: 'linux', architecture: 'arm64', variant: 'v8' }],
    [
      '{"architecture":"arm","os":"linux","variant":"v6"}',
      { os: 'linux', architecture: 'arm', variant: 'v6' },
    ],
    ['{"os":"linux","architecture":"amd64","variant":""}', { os: 'linux', architecture: 'amd64' }],
    ['linux/amd64', { os: 'linux', architecture: 'amd64' }],
  ])('parses %s', (text, platform) => {
    expect(readPlatform(text)).toEqual(platform);
  });

  test.each(['{}', '{"os":"linux"}', '{"os":"","architecture":"arm64"}', '{"os"', 'a/b/c/d', '{"os":7}'])(
    'rejects %s',
    (text) => {
      expect(() => readPlatform(text)).toThrow(
        expect.objectContaining({ code: 'invalid_argument' }) as Error,
      );
    },
  );
});

test.each([
  ['arm64', '', 'linux/arm64', true],
  ['arm64', 'v8', 'linux/arm64', true],
  ['arm', 'v6', 'linux/arm/v7', true],
  ['arm', 'v7', 'linux/arm/v6', false],
  ['amd64', '', 'linux/arm64', false],
  ['amd64', '', 'windows/amd64', false],
])('an image for %s%s is compatible with %s: %s', (architecture, variant, requested, isCompatible) => {
  const check = (): void =>
    checkPlatform({ os: 'linux', architecture, variant }, 'box', readPlatform(requested));
  if (isCompatible) {
    expect(check).not.toThrow();
  } else {
    expect(check).toThrow('image with reference box was found but does not provide the specified platform');
  }
});
