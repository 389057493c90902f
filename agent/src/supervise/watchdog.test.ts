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

test('sends keep-alives while all probes succeed', async () => {
  const { dog, told } = watch([{ name: 'Docker API', probe: () => Promise.resolve() }]);
  await dog.look();
  expect(told).toEqual(['alive', 'Runs 2 containers']);
});

test('withholds keep-alives and names the component while a probe fails or hangs', async () => {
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

test('sends nothing after it is stopped', async () => {
  const { dog, told } = watch([{ name: 'Docker API', probe: () => Promise.resolve() }]);
  dog.stop();
  await dog.look();
  expect(told).toEqual([]);
});
