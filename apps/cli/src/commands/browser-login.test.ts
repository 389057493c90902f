import { afterEach, expect, test, vi } from 'vitest';

import type { Client } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { logInWithBrowser } from './browser-login.ts';

const LOGIN = { token: 'SKEP-1', user: 'ada', role: 'viewer' };
const OPTIONS = { url: 'https://skep.test', days: 30, opensBrowser: false };

afterEach(() => {
  vi.restoreAllMocks();
});

/** Runs a login against a manager that gives these responses in order. */
function logIn(...responses: object[]) {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const call = vi.fn(() => {
    const response = responses.shift();
    return response instanceof SwarmError ? Promise.reject(response) : Promise.resolve(response);
  });
  return {
    call,
    stderr,
    result: logInWithBrowser({ call } as unknown as Client, OPTIONS, () => Promise.resolve()),
  };
}

const started = (code: string, expiresInMs = 600_000) => ({
  deviceCode: code,
  userCode: code,
  url: 'URL',
  expiresInMs,
});

test('waits through a failover, and shows a new code', async () => {
  const failover = [new SwarmError('unavailable', 'no leader'), new SwarmError('unauthenticated', 'unknown')];
  const { call, stderr, result } = logIn(started('A'), { login: null }, ...failover, started('B'), {
    login: LOGIN,
  });
  expect(await result).toEqual(LOGIN);
  expect(stderr).toHaveBeenLastCalledWith('Open URL in a browser, and enter the code B\n');
  expect(call).toHaveBeenLastCalledWith('pollCliLogin', { body: { deviceCode: 'B' } });
});

test.each([
  ['denied', [started('A'), new SwarmError('permission_denied', 'denied')]],
  ['not approved in time', [started('A', 0)]],
])('fails with "%s"', async (message, responses) => {
  await expect(logIn(...responses).result).rejects.toThrow(message);
});
