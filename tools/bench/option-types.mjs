// Option types for benchmarks.mjs. `parse` returns undefined for an invalid value, and `expected` describes a valid one.
import { statSync } from 'node:fs';

/** A flag without a value. */
export const flag = (description) => ({ description, fallback: false });

export const text = (placeholder, description, fallback) => ({
  placeholder,
  description,
  fallback,
  expected: 'a non-empty value',
  parse: (value) => (value === '' ? undefined : value),
});

export const directory = (description, fallback) => ({
  ...text('DIR', description, fallback),
  expected: 'an existing directory',
  parse: (value) => (isDirectory(value) ? value : undefined),
});

function isDirectory(path) {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

const number = (description, fallback, expected, isValid) => ({
  placeholder: 'N',
  description,
  fallback,
  expected,
  parse: (value) => (value.trim() !== '' && isValid(Number(value)) ? Number(value) : undefined),
});

export const integer = (description, fallback, { min = 1, max = Infinity } = {}) =>
  number(
    description,
    fallback,
    max === Infinity ? `an integer of at least ${min}` : `an integer from ${min} to ${max}`,
    (value) => Number.isSafeInteger(value) && value >= min && value <= max,
  );

export const positive = (description, fallback, { max = Infinity } = {}) =>
  number(
    description,
    fallback,
    max === Infinity ? 'a number above 0' : `a number above 0 and at most ${max}`,
    (value) => Number.isFinite(value) && value > 0 && value <= max,
  );

export const choice = (description, choices) => ({
  placeholder: choices.join('|'),
  description,
  expected: `one of ${choices.join(', ')}`,
  parse: (value) => (choices.includes(value) ? value : undefined),
});

/** A comma-separated subset of `choices`; all of them by default. */
export const list = (description, choices) => ({
  placeholder: 'LIST',
  description,
  fallback: choices,
  expected: `one or more of ${choices.join(', ')}`,
  parse: (value) => (value.split(',').every((item) => choices.includes(item)) ? value.split(',') : undefined),
});
