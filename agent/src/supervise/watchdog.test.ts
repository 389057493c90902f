import { expect, test } from 'vitest';

import { Watchdog, type EssentialPart } from './watchdog.ts';

function watch(parts: readonly EssentialPart[], watchdogMs = 60_000): { dog: Watchdog; told: string[] } {
  const told: string[] = [];
  const dog = new Watchdog({
    service: { watchdogMs, alive: () => told.push('alive'), status: (text) => told.push(text) },
    parts,
    describe: () => Promise.resolve('Runs 2 containers'),
    log: { error: () => told.push('error'), info: () => told.push('info') },
  });
  return { dog, told };
}

test('it is fed while all parts answer', async () => {
  const { dog, told } = watch([{ name: 'Docker API', probe: () => Promise.resolve() }]);
  await dog.look();
  expect(told).toEqual(['alive', 'Runs 2 containers']);
});

test('one part that fails or hangs is enough to starve it, and is named; it is fed again afterwards', async () => {
  let isBroken = true;
  const never = new Promise<void>(() => undefined);
  const { dog, told } = watch(
    [
      { name: 'Docker API', probe: () => (isBroken ? never : Promise.resolve()) },
      {
        name: 'containers',
        probe: () => (isBroken ? Promise.reject(new Error('disk full')) : Promise.resolve()),
      },
    ],
    60,
  );
  await dog.look();
  await dog.look();
  isBroken = false;
  await dog.look();
  const broken = 'Unhealthy: Docker API: no response within 0 s; containers: disk full';
  expect(told).toEqual([broken, 'error', broken, 'alive', 'Runs 2 containers', 'info']);
});

test('a stopped one says nothing more', async () => {
  const { dog, told } = watch([{ name: 'Docker API', probe: () => Promise.resolve() }]);
  dog.stop();
  await dog.look();
  expect(told).toEqual([]);
});
