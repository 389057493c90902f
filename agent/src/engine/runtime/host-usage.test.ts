import { tmpdir } from 'node:os';

import { expect, test } from 'vitest';

import { parseHostMetrics, measureHost, type ProcFiles } from './host-usage.ts';

const TEXTS: ProcFiles = {
  // user nice system idle iowait irq softirq steal guest guest_nice
  stat: 'cpu  1000 100 300 90000 7000 20 30 555 400 0\ncpu0 1 1 1 1 1 1 1 1 0 0\ncpu1 1 1 1 1 1 1 1 1 0 0\nintr 1 2\n',
  memory: 'MemTotal:        2048 kB\nMemFree:          10 kB\nMemAvailable:    1024 kB\n',
  load: '0.50 1.25 2.00 3/200 4711\n',
  interfaces: `Inter-|   Receive  |  Transmit
 face |bytes packets errs drop fifo frame compressed multicast|bytes packets errs drop fifo colls carrier compressed
    lo: 900 1 0 0 0 0 0 0 900 1 0 0 0 0 0 0
  eth0: 100 1 0 0 0 0 0 0 10 1 0 0 0 0 0 0
  eth1:  50 1 0 0 0 0 0 0 5 1 0 0 0 0 0 0
 veth7: 777 1 0 0 0 0 0 0 777 1 0 0 0 0 0 0
`,
  routes:
    'Iface\tDestination\tGateway\tFlags\neth0\t00000000\t010200C0\t0003\neth0\t000200C0\t00000000\t0001\n',
};

test('excludes idle, iowait and steal time from the CPU usage', () => {
  expect(parseHostMetrics(TEXTS, () => false)).toMatchObject({
    cpuSecondsTotal: 14.5,
    cpus: 2,
    load1: 0.5,
    load5: 1.25,
    load15: 2,
    memoryBytes: 2048 * 1024,
    memoryFreeBytes: 1024 * 1024,
  });
});

test("counts the traffic of physical devices, or else of the default route's interface", () => {
  const devices = parseHostMetrics(TEXTS, (name) => name.startsWith('eth'));
  expect(devices).toMatchObject({ receivedBytesTotal: 150, sentBytesTotal: 15 });
  expect(parseHostMetrics(TEXTS, () => false)).toMatchObject({ receivedBytesTotal: 100, sentBytesTotal: 10 });
  expect(parseHostMetrics({ ...TEXTS, routes: '' }, () => false)).not.toHaveProperty('receivedBytesTotal');
});

test('omits values that the kernel does not report', () => {
  const nothing = { stat: '', memory: '', load: '', interfaces: '', routes: '' };
  expect(parseHostMetrics(nothing, () => true)).toEqual({});
});

test('measures this host', async () => {
  const metrics = await measureHost(tmpdir());
  expect(Object.keys(metrics)).toEqual(expect.arrayContaining(['atSeconds', 'cpuSecondsTotal', 'diskBytes']));
  expect(metrics.memoryFreeBytes).toBeLessThan(metrics.memoryBytes ?? 0);
  expect(metrics.diskFreeBytes).toBeLessThanOrEqual(metrics.diskBytes ?? 0);
  expect((await measureHost('/nowhere')).diskBytes).toBeUndefined();
});
