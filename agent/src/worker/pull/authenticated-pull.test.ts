import { SwarmError } from '@skep/kernel';
import { expect, test } from 'vitest';

import type { PullOptions } from '../../engine/api/image-api.ts';
import { pullAuthenticated } from './authenticated-pull.ts';

const IMAGE = { reference: 'registry.example.com/web:1', taskId: 't1', serviceName: 'web' };

/** Runs a pull against a fake registry that accepts the given usernames. */
function aPull(setting: {
  readonly accepts: readonly (string | undefined)[];
  readonly logins?: readonly string[];
  readonly isHere?: boolean;
  readonly failure?: Error;
}) {
  const pulledAs: (string | undefined)[] = [];
  let requests = 0;
  const result = pullAuthenticated(
    {
      pull: (_reference: string, options: PullOptions = {}) => {
        const { username } = options.credentials ?? {};
        pulledAs.push(username);
        return setting.accepts.includes(username)
          ? Promise.resolve({ digest: '', imageId: '', isNew: true, reference: '' })
          : Promise.reject(new SwarmError('unauthenticated', 'authentication required'));
      },
      getCredentials: ({ refused }) => {
        requests += 1;
        const next = (setting.logins ?? []).find((name) => !refused.includes(name));
        return setting.failure === undefined
          ? Promise.resolve(next === undefined ? undefined : { id: next, credentials: { username: next } })
          : Promise.reject(setting.failure);
      },
    },
    IMAGE,
    setting.isHere ?? false,
  );
  return { result, pulledAs, requests: () => requests };
}

test('tries each set of credentials until the registry accepts one', async () => {
  const { result, pulledAs } = aPull({ accepts: ['b'], logins: ['a', 'b', 'c'] });
  await result;
  expect(pulledAs).toEqual(['a', 'b']);
});

test('checks a local image anonymously first', async () => {
  const open = aPull({ accepts: [undefined], logins: ['a'], isHere: true });
  await open.result;
  expect([open.pulledAs, open.requests()]).toEqual([[undefined], 0]);
  const closed = aPull({ accepts: ['a'], logins: ['a'], isHere: true });
  await closed.result;
  expect(closed.pulledAs).toEqual([undefined, 'a']);
});

test('falls back to an anonymous pull after rejected credentials', async () => {
  const { result, pulledAs } = aPull({ accepts: [undefined], logins: ['a'] });
  await result;
  expect(pulledAs).toEqual(['a', undefined]);
});

test('pulls a public image when no manager is reachable', async () => {
  const { result, pulledAs } = aPull({ accepts: [undefined], failure: new Error('no manager') });
  await result;
  expect(pulledAs).toEqual([undefined]);
});

test.each([
  [
    'missing',
    { accepts: [] },
    'image.login',
    /log in: swarm registry login --username NAME registry.example.com$/,
  ],
  [
    'rejected',
    { accepts: [], logins: ['a'] },
    'image.auth',
    /rejected the credentials .* --with-registry-auth web$/,
  ],
] as const)('suggests a command when credentials are %s', async (_, options, reason, message) => {
  const failure = await aPull(options).result.catch((error: unknown) => error);
  expect(failure).toMatchObject({
    code: 'unauthenticated',
    details: { reason, params: { registry: 'registry.example.com', ref: IMAGE.reference } },
  });
  expect(String(failure)).toMatch(message);
});

test('reports why the managers could not provide credentials', async () => {
  const failure = new SwarmError('failed_precondition', 'docker-credential-x gave no login: not installed');
  await expect(aPull({ accepts: [], failure }).result).rejects.toThrow(/docker-credential-x gave no login/);
});
