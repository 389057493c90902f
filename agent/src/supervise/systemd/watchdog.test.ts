import { expect, test } from 'vitest';

import { Watchdog, type LivenessProbe } from './watchdog.ts';

function watch(
  probes: readonly LivenessProbe[],
  watchdogMs = 60_000,
): { watchdog: Watchdog; events: string[] } {
  const events: string[] = [];
  const watchdog = new Watchdog({
    service: { watchdogMs, alive: () => events.push('alive'), status: (text) => events.push(text) },
    probes,
    describe: () => Promise.resolve('Runs 2 containers'),
    log: { error: () => events.push('error'), info: () => events.push('info') },
  });
  return { watchdog, events };
}

test('sends keep-alives while all probes succeed', async () => {
  const { watchdog, events } = watch([{ name: 'Docker API', probe: () => Promise.resolve() }]);
  await watchdog.check();
  expect(events).toEqual(['alive', 'Runs 2 containers']);
});

test('withholds keep-alives and names the component while a probe fails or hangs', async () => {
  let isBroken = true;
  const never = new Promise<void>(() => undefined);
  const { watchdog, events } = watch(
    [
      { name: 'Docker API', probe: () => (isBroken ? never : Promise.resolve()) },
      {
        name: 'containers',
        probe: () => (isBroken ? Promise.reject(new Error('disk full')) : Promise.resolve()),
      },
    ],
    60,
  );
  await watchdog.check();
  await watchdog.check();
  isBroken = false;
  await watchdog.check();
  const broken = 'Unhealthy: Docker API: no response within 0 s; containers: disk full';
  expect(events).toEqual([broken, 'error', broken, 'alive', 'Runs 2 containers', 'info']);
});

test('sends nothing after it is stopped', async () => {
  const { watchdog, events } = watch([{ name: 'Docker API', probe: () => Promise.resolve() }]);
  watchdog.stop();
  await watchdog.check();
  expect(events).toEqual([]);
});
