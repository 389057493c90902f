import { expect, test } from 'vitest';

import { taggedNameOf } from './redeploy.ts';

test.each([
  ['app', undefined, 'app:latest'],
  ['host:5000/app', undefined, 'host:5000/app:latest'],
  ['host:5000/app:1@sha256:a', undefined, 'host:5000/app:1'],
  ['host:5000/app:1@sha256:a', '2', 'host:5000/app:2'],
  ['host:5000/app@sha256:a', undefined, undefined],
  ['host:5000/app@sha256:a', '2', 'host:5000/app:2'],
])('the tagged name of %s with the tag %s is %s', (image, tag, expected) => {
  expect(taggedNameOf(image, tag)).toBe(expected);
});
