import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, describe, expect, test } from 'vitest';

import { DatagramListener } from '../testing/datagram-listener.ts';
import { SystemdNotifier, isMainProcess } from './notifier.ts';
import { sendDatagram } from './notify-socket.ts';

const cleanups: (() => void)[] = [];
afterEach(() => {
  cleanups.splice(0).forEach((clean) => {
    clean();
  });
});

describe('SystemdNotifier', () => {
  test.each(['path', 'abstract'])('sends notifications to a socket of kind %s', (kind) => {
    const folder = mkdtempSync(join(tmpdir(), 'skep-notify-'));
    cleanups.push(() => {
      rmSync(folder, { recursive: true });
    });
    const name = kind === 'path' ? join(folder, 'notify') : `@${folder}`;
    const systemd = new DatagramListener(name);
    cleanups.push(() => {
      systemd.close();
    });
    const service = SystemdNotifier.of(
      { NOTIFY_SOCKET: name, WATCHDOG_USEC: '60000000', WATCHDOG_PID: '7' },
      7,
    );
    service.ready();
    service.status('Runs 1 container\nREADY=0');
    service.status('Runs 1 container\nREADY=0');
    service.alive();
    service.stopping();
    service.extendTimeout(30_000);
    expect(systemd.take()).toEqual([
      ...['READY=1', 'STATUS=Runs 1 container READY=0', 'WATCHDOG=1', 'STOPPING=1'],
      'EXTEND_TIMEOUT_USEC=30000000',
    ]);
    expect(service.watchdogMs).toBe(60_000);
  });

  test('does nothing without systemd', () => {
    const service = SystemdNotifier.of({}, 7);
    service.ready();
    expect(service.isEnabled).toBe(false);
    expect(service.watchdogMs).toBeUndefined();
    expect(sendDatagram('/nowhere/notify', 'READY=1')).toBe(false);
  });

  test('ignores the watchdog of another process', () => {
    const environment = { NOTIFY_SOCKET: '/x', WATCHDOG_USEC: '60000000', WATCHDOG_PID: '8' };
    expect(SystemdNotifier.of(environment, 7).watchdogMs).toBeUndefined();
  });

  test('does not treat a child of the service as its main process', () => {
    expect(isMainProcess({ SYSTEMD_EXEC_PID: '7', INVOCATION_ID: 'x' }, 7)).toBe(true);
    expect(isMainProcess({ SYSTEMD_EXEC_PID: '7', INVOCATION_ID: 'x' }, 9)).toBe(false);
    expect(isMainProcess({}, 7)).toBe(false);
  });
});
