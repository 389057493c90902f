import { expect, test } from 'vitest';

import type { Cluster } from '@skep/model';

import { portSettingsOf } from './port-settings.ts';

test('an agent gets the port settings of the cluster', () => {
  const dockerListener = { isEnabled: true, port: 2376 };
  const cluster = {
    publishIpv6: true,
    reservedPorts: ['22'],
    portTakeoverDelayMs: 5,
    dockerListener,
  } as Cluster;
  expect(portSettingsOf(cluster)).toStrictEqual({
    publishIpv6: true,
    reservedPorts: ['22'],
    takeoverDelayMs: 5,
    dockerPort: 2376,
  });
});
