import { expect, test } from 'vitest';

import { SwarmError, type ErrorCode } from '@skep/kernel';

import { tryManagers } from './retry.ts';
import { RPC_TABLE, type RpcCallName } from './table.ts';

/** Each manager succeeds (`ok`), redirects (`>addr`) or fails with an error code. Returns the attempts and the outcome. */
async function run(name: RpcCallName, addrs: string[], managers: Record<string, string>): Promise<string> {
  const steps: string[] = [];
  const after = (delayMs: number, resume: () => void): (() => void) => {
    steps.push(`+${String(delayMs)}`);
    resume();
    return () => undefined;
  };
  const outcome = await tryManagers(addrs, RPC_TABLE[name].retry, { timers: { after } }, (addr) => {
    steps.push(addr);
    const action = managers[addr] ?? 'unavailable';
    if (action === 'ok') {
      return Promise.resolve('ok');
    }
    const error = action.startsWith('>')
      ? new SwarmError('not_leader', '', { details: { leaderAddr: action.slice(1) } })
      : new SwarmError(action as ErrorCode, '');
    return Promise.reject(error);
  }).catch((error: unknown) => (error as SwarmError).code);
  return `${steps.join(' ')}: ${outcome}`;
}

test.each([
  ['findImage', { a: '>c', c: 'ok' }, 'a c: ok'],
  ['findImage', { a: '>x', b: '>x', c: '>a' }, 'a x b c: not_leader'],
  ['findImage', { a: 'not_found', b: 'internal' }, 'a b c: not_found'],
  ['join', { a: '>x', b: '>x', c: 'ok' }, 'a x b x c: ok'],
  ['join', { a: 'permission_denied', b: 'ok' }, 'a: permission_denied'],
  ['join', { a: 'internal' }, 'a b c: unavailable'],
  ['join', { a: '>x', x: '>a', b: 'ok' }, 'a x a x a x b: ok'],
  ['join', { a: '>a', b: 'ok' }, 'a b: ok'],
  ['addMember', { b: '>x', x: 'ok' }, 'a +500 b x: ok'],
  ['addMember', { b: 'permission_denied' }, 'a +500 b: permission_denied'],
  ['readPackage', { a: '>x', x: 'ok' }, 'a b c: unavailable'],
] as const)('%s with the managers %j tries "%s"', async (name, managers, expected) => {
  expect(await run(name, ['a', 'b', 'c'], managers)).toBe(expected);
});

test('addMember gives up after 30 attempts, and at once without an address', async () => {
  expect(await run('addMember', ['a', 'b'], {})).toBe(`${'a +500 b +500 '.repeat(15).trim()}: unavailable`);
  expect(await run('addMember', [], {})).toBe(': unavailable');
});
