import { setImmediate as nextTurn } from 'node:timers/promises';

import { expect, test } from 'vitest';

import { VolumeGate } from './volume-gate.ts';

test('a block waits for starts in progress and delays new ones, on its volumes only', async () => {
  const gate = new VolumeGate();
  const steps: string[] = [];
  const step = (name: string) => async (): Promise<void> => {
    steps.push(`begin ${name}`);
    await nextTurn();
    steps.push(`end ${name}`);
  };
  await Promise.all([
    gate.pass(['db'], step('early')),
    gate.block(['db'], new AbortController().signal, step('block')),
    gate.pass(['logs', 'db'], step('late')),
    gate.pass(['logs'], step('other')),
  ]);
  expect(steps.slice(0, 2)).toEqual(['begin early', 'begin other']);
  expect(steps.filter((name) => !name.endsWith('other'))).toEqual(
    ['early', 'block', 'late'].flatMap((name) => [`begin ${name}`, `end ${name}`]),
  );
});

test('an aborted block lets starts pass again', async () => {
  const gate = new VolumeGate();
  const abort = new AbortController();
  void gate.pass(['db'], () => new Promise(() => undefined));
  const block = gate.block(['db'], abort.signal, () => Promise.resolve());
  const start = gate.pass(['db'], () => Promise.resolve('started'));
  abort.abort(new Error('timeout'));
  await expect(block).rejects.toThrow('timeout');
  expect(await start).toBe('started');
});
