import { expect, test } from 'vitest';

import { parseWatchInterval, taggedNameOf } from './redeploy.ts';

test.each([
  [undefined, undefined],
  ['off', undefined],
  ['1m', 60_000],
  ['7d', 604_800_000],
])('parses the watch interval %s', (text, value) => {
  expect(parseWatchInterval(text)).toEqual({ ok: true, value });
});

test.each([
  ['59s', 'is out of range'],
  ['0', 'is out of range'],
  ['8d', 'is out of range'],
  ['true', 'is not a duration'],
  ['', 'is not a duration'],
])('rejects the watch interval "%s"', (text, reason) => {
  const message = `"${text}" ${reason}; use an interval from 1m to 7d, such as 5m`;
  expect(parseWatchInterval(text)).toMatchObject({ ok: false, error: { message } });
});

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
