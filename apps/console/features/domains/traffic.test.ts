import { expect, test } from 'vitest';

import { trafficOf } from './traffic.ts';

const USAGE = {
  atMs: 1,
  intervalMs: 10_000,
  requestsPerSecond: 1234.5,
  clientErrorsPerSecond: 0,
  serverErrorsPerSecond: 0.0033,
};

test('missing values stay missing, and a rare error is not rounded to zero', () => {
  const texts = trafficOf(USAGE, false).map(({ value, digits }) => value?.toLocaleString('en', digits));
  expect(texts).toEqual(['1,235', '0', '0.0033', undefined]);
  expect(trafficOf(undefined, false).filter(({ value }) => value !== undefined)).toEqual([]);
});

test('a passthrough route shows only its connections', () => {
  expect(trafficOf(USAGE, true)).toMatchObject([{ key: 'connections', value: 1234.5 }]);
});
