import { expect, test } from 'vitest';

import { takeHostService } from './host-service.ts';

test('removes the systemd variables from the environment', () => {
  const environment: Record<string, string | undefined> = {
    PATH: '/bin',
    NOTIFY_SOCKET: '/nowhere',
    SYSTEMD_EXEC_PID: '7',
    LISTEN_PID: '8',
    LISTEN_FDS: '2',
    SKEP_MANAGER_UNIT: 'skep-manager.service',
  };
  const host = takeHostService(environment, 7);
  expect(host.managerUnit).toBe('skep-manager.service');
  expect(host.service.isEnabled).toBe(true);
  expect(host.sockets.size).toBe(0);
  expect(environment).toEqual({ PATH: '/bin', SKEP_MANAGER_UNIT: 'skep-manager.service' });
});

test('disables the systemd features without systemd', () => {
  const host = takeHostService({ SKEP_MANAGER_UNIT: 'skep-manager.service' }, 7);
  expect(host.managerUnit).toBeUndefined();
  expect(host.service.isEnabled).toBe(false);
});
