import { expect, test } from 'vitest';

import { toProblem, type SecondFactorPrompt } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { signInWithPassword, type PasswordSignIn, type Terminal } from './password-sign-in.ts';

const WRONG = new SwarmError('unauthenticated', 'the code is wrong');

function needs(prompt: Partial<SecondFactorPrompt>): SwarmError {
  const secondFactor = { step: 'verify', username: 'ada', hasTotp: true, passkeyOrigins: [], ...prompt };
  return new SwarmError('unauthenticated', 'use a later version', { details: { secondFactor } });
}

/** Signs in against a sequence of responses, and returns the path and the code of each request. */
async function signIn(input: Partial<PasswordSignIn>, ...responses: object[]): Promise<string[]> {
  const requests: string[] = [];
  const { cookie } = await signInWithPassword(
    (path, body) => {
      requests.push(`${path} ${'code' in body ? String(body.code) : '-'}`);
      const next = responses.shift();
      const problem = next instanceof SwarmError ? toProblem(next, { requestId: '' }) : undefined;
      return Promise.resolve({
        statusCode: problem?.status ?? 201,
        headers: { 'set-cookie': 'sid=1; Path=/' },
        body: { text: () => Promise.resolve(JSON.stringify(problem ?? next)) },
      });
    },
    { username: 'ada', password: 'secret', terminal: undefined, ...input },
  );
  expect(cookie).toBe('sid=1');
  return requests;
}

function typing(...codes: string[]): { terminal: Terminal; notes: string[] } {
  const notes: string[] = [];
  const terminal: Terminal = {
    prompt: () => Promise.resolve(codes.shift() ?? ''),
    note: (text) => void notes.push(text),
  };
  return { terminal, notes };
}

test('sends --code only to a manager that requests it', async () => {
  expect(await signIn({ code: '1' }, {})).toEqual(['/session -']);
  expect(await signIn({ code: '1' }, needs({}), {})).toEqual(['/session -', '/session 1']);
});

test.each<[Partial<SecondFactorPrompt>, string]>([
  [{}, 'pass the code of the authenticator app with --code'],
  [{ hasTotp: false }, 'has only passkeys'],
  [{ step: 'enroll' }, 'in a terminal or in the console'],
])('without a terminal, %j fails with the remedy', async (prompt, message) => {
  await expect(signIn({}, needs(prompt))).rejects.toThrow(message);
});

test('prompts for a code up to three times', async () => {
  const { terminal } = typing('1', '2');
  expect(await signIn({ terminal }, needs({}), WRONG, {})).toEqual([
    '/session -',
    '/session 1',
    '/session 2',
  ]);
  await expect(signIn({ terminal }, needs({}), WRONG, WRONG, WRONG, {})).rejects.toThrow('the code is wrong');
});

test('enrolls an authenticator app if the cluster requires a factor', async () => {
  const { terminal, notes } = typing('1');
  const started = { ticket: 't', totp: { secret: 'AAAABBBB', uri: 'otpauth://totp/x' } };
  expect(await signIn({ terminal }, needs({ step: 'enroll' }), started, { recoveryCodes: ['r-1'] })).toEqual([
    '/session -',
    '/session/enrollment -',
    '/session/enrollment/complete 1',
  ]);
  expect(notes.join()).toMatch(/AAAA BBBB.*r-1/s);
});
