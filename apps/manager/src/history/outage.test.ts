import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

import { DatabaseError } from 'pg';
import { expect, test } from 'vitest';

import { UNCODED_DRIVER_ERRORS, isOutage } from './outage.ts';

const serverError = (code: string, text: string): Error =>
  Object.assign(new DatabaseError(text, 0, 'error'), { code });

test('a server error is classified by its SQLSTATE, in any language', () => {
  expect(isOutage(serverError('57014', 'annulation de la requête'))).toBe(true);
  expect(isOutage(serverError('23505', 'duplicate key "socket-proxy": connection refused'))).toBe(false);
});

test('the installed driver still raises the errors that have no code', () => {
  const { resolve } = createRequire(import.meta.url);
  const source = ['pg/lib/client.js', 'pg-pool'].map((name) => readFileSync(resolve(name), 'utf8')).join('');
  expect(UNCODED_DRIVER_ERRORS.filter((text) => !source.includes(`new Error('${text}'`))).toEqual([]);
});
