import { expect, test } from 'vitest';

import { usageOfVersion1, usageOfVersion2, type ReadCounter } from './container-usage.ts';

function files(content: Readonly<Record<string, string>>): ReadCounter {
  return (_, name) => content[name];
}

test('reads cgroup v2 counters, excluding inactive cache and summing all disks', () => {
  const metrics = usageOfVersion2(
    files({
      'cpu.stat': 'usage_usec 2500000\nuser_usec 1\nnr_throttled 3\nthrottled_usec 500000\n',
      'memory.current': '10000\n',
      'memory.stat': 'anon 5000\ninactive_anon 1\ninactive_file 4000\nactive_file 1000\n',
      'memory.events': 'low 0\noom 2\noom_kill 1\noom_group_kill 0\n',
      'io.stat': '8:0 rbytes=100 wbytes=7 rios=1\n8:16 rbytes=20 wbytes=0 rios=1\n',
      'pids.current': '4\n',
    }),
  );
  expect(metrics).toEqual({
    cpuSecondsTotal: 2.5,
    throttledSecondsTotal: 0.5,
    memoryBytes: 6000,
    activeCacheBytes: 1000,
    readBytesTotal: 120,
    writtenBytesTotal: 7,
    pids: 4,
    oomKillsTotal: 1,
  });
});

test('reads the same counters from cgroup v1', () => {
  const metrics = usageOfVersion1(
    files({
      'cpuacct.usage': '2500000000\n',
      'cpu.stat': 'nr_periods 9\nnr_throttled 3\nthrottled_time 500000000\n',
      'memory.usage_in_bytes': '10000\n',
      'memory.stat': 'cache 1\ninactive_file 1\ntotal_inactive_file 4000\ntotal_active_file 1000\n',
      'memory.oom_control': 'oom_kill_disable 0\nunder_oom 0\noom_kill 1\n',
      'blkio.throttle.io_service_bytes_recursive': '8:0 Read 100\n8:0 Write 7\n8:16 Read 20\nTotal 127\n',
      'pids.current': '4\n',
    }),
  );
  expect(metrics).toEqual({
    cpuSecondsTotal: 2.5,
    throttledSecondsTotal: 0.5,
    memoryBytes: 6000,
    activeCacheBytes: 1000,
    readBytesTotal: 120,
    writtenBytesTotal: 7,
    pids: 4,
    oomKillsTotal: 1,
  });
});

test('omits unavailable counters and reports idle ones as 0', () => {
  expect(usageOfVersion2(files({}))).toEqual({});
  expect(usageOfVersion1(files({}))).toEqual({});
  expect(usageOfVersion2(files({ 'cpu.stat': 'usage_usec 0\n', 'io.stat': '' }))).toEqual({
    cpuSecondsTotal: 0,
    readBytesTotal: 0,
    writtenBytesTotal: 0,
  });
});
