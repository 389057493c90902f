import { expect, test } from 'vitest';

import type { Cluster } from '@skep/model';

import { portSettingsOf } from './port-settings.ts';

test('an agent gets only the port settings that it can parse', () => {
  const dockerListener = { isEnabled: true, port: 2376 };
  const cluster = {
    publishIpv6: true,
    reservedPorts: ['22'],
    portTakeoverDelayMs: 5,
    dockerListener,
  } as Cluster;
  expect([8, 9, 10].map((level) => portSettingsOf(cluster, level))).toStrictEqual([
    undefined,
    { publishIpv6: true },
    { publishIpv6: true, reservedPorts: ['22'], takeoverDelayMs: 5, dockerPort: 2376 },
  ]);
});
