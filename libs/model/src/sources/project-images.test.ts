import { expect, test } from 'vitest';

import { isForeignImage, qualifiedImage } from './project-images.ts';

test.each([
  ['app', 'staging--app'],
  ['acme/app:1@sha256:ab', 'staging--acme/app:1@sha256:ab'],
  ['docker.io/library/app@sha256:ab', 'staging--app@sha256:ab'],
  ['docker.io/library/staging--app:1', 'staging--app:1'],
  ['Registry.test:5000/app', 'staging--registry-test-5000/app'],
  ['[fd00::1]:5000/app:1', 'staging--fd00-1-5000/app:1'],
  ['production--app:1', 'staging--production--app:1'],
])('%s is stored as %s', (image, expected) => {
  expect(qualifiedImage('staging', image)).toBe(expected);
  expect(qualifiedImage('staging', expected)).toBe(expected);
  expect(qualifiedImage('default', image)).toBe(image);
});

test('only the prefix of another project makes an image foreign', () => {
  const images = ['a--x', 'index.docker.io/library/a--x:1', 'b--x', 'c--x/y', 'x', 'registry.test/a--x'];
  expect(images.filter((image) => isForeignImage({ project: 'default', others: ['a'] }, image))).toEqual(
    images.slice(0, 2),
  );
  expect(images.filter((image) => isForeignImage({ project: 'a' }, image))).toEqual(['b--x', 'c--x/y']);
});
