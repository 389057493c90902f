import { describe, expect, test } from 'vitest';

import { leaveWarning } from '../membership/membership-errors.ts';
import { chooseAddresses, dataPathFor, listenFor, managerAddress, resolveAddress } from './address.ts';

describe('addresses', () => {
  test('strips the port from an address', () => {
    expect(resolveAddress('10.0.0.1:2377', '--advertise-addr')).toBe('10.0.0.1');
    expect(resolveAddress('[fd00::1]:2377', '--advertise-addr')).toBe('fd00::1');
    expect(resolveAddress('fd00::1', '--advertise-addr')).toBe('fd00::1');
  });

  const on = (iface: string, address: string): Parameters<typeof resolveAddress>[2] => [
    {
      iface,
      address,
      family: address.includes(':') ? 'IPv6' : 'IPv4',
      internal: iface === 'lo',
    },
  ];
  const HOST = [
    ...(on('lo', '127.0.0.1') ?? []),
    ...(on('eth0', '10.0.0.5') ?? []),
    ...(on('eth0', 'fd00::5') ?? []),
    ...(on('eth1.6', 'fd00::6') ?? []),
    ...(on('docker0', '172.17.0.1') ?? []),
  ];

  test.each([
    [undefined, '10.0.0.5'],
    ['', '10.0.0.5'],
    ['eth0', '10.0.0.5'],
    ['eth0:2377', '10.0.0.5'],
    ['eth1.6', 'fd00::6'],
    ['lo', '127.0.0.1'],
    ['127.0.0.1', '127.0.0.1'],
    ['FD00:0:0::5', 'fd00::5'],
  ])('resolves %s to %s', (input, address) => {
    expect(resolveAddress(input, '--advertise-addr', HOST)).toBe(address);
  });

  test('uses the IPv6 address on an IPv6-only host', () => {
    expect(resolveAddress(undefined, '--advertise-addr', on('eth0', 'fd00::5'))).toBe('fd00::5');
  });

  test.each([
    ['0.0.0.0', 'must be a non-zero IP address'],
    ['::', 'must be a non-zero IP address'],
    ['nosuchif0', 'no interface nosuchif0 with an IP address'],
    ['[fd00::1', 'use HOST, HOST:PORT or [IPV6]:PORT'],
  ])('rejects %s', (input, message) => {
    expect(() => resolveAddress(input, '--advertise-addr', HOST)).toThrow(message);
  });

  test('requires an explicit address if the host has several', () => {
    const two = [...HOST, ...(on('eth2', '10.2.0.5') ?? [])];
    expect(() => resolveAddress(undefined, '--advertise-addr', two)).toThrow(
      '(10.0.0.5 on eth0 and 10.2.0.5 on eth2) - specify one with --advertise-addr',
    );
    const both = [...HOST, ...(on('eth0', '10.0.0.6') ?? [])];
    expect(() => resolveAddress('eth0', '--advertise-addr', both)).toThrow('(10.0.0.5, 10.0.0.6)');
  });

  test('uses the IPv4 address of the same interface as the data path when advertising IPv6', () => {
    expect(dataPathFor('fd00::5', undefined, HOST)).toBe('10.0.0.5');
    expect(dataPathFor('fd00::5', '10.9.9.9', HOST)).toBe('10.9.9.9');
    expect(dataPathFor('10.0.0.5', undefined, HOST)).toBeUndefined();
    for (const [advertised, input] of [
      ['fd00::6', undefined],
      ['10.0.0.5', 'fd00::5'],
    ] as const) {
      expect(() => dataPathFor(advertised, input, HOST)).toThrow(
        'specify an IPv4 address of this host with --data-path-addr',
      );
    }
  });

  test('listens on IPv6 when advertising IPv6', () => {
    expect(listenFor('fd00::5', '0.0.0.0:2377')).toBe('[::]:2377');
    expect(listenFor('10.0.0.5', '0.0.0.0:2377')).toBe('0.0.0.0:2377');
    expect(listenFor('fd00::5', '10.0.0.5:2377')).toBe('10.0.0.5:2377');
  });

  test('defaults the manager port to 2377', () => {
    expect(managerAddress('10.0.0.1')).toBe('10.0.0.1:2377');
    expect(managerAddress('10.0.0.1:99')).toBe('10.0.0.1:99');
    expect(managerAddress('fd00::1')).toBe('[fd00::1]:2377');
    expect(managerAddress('fd00::a:2377')).toBe('[fd00::a:2377]:2377');
    expect(managerAddress('[fd00::1]:99')).toBe('[fd00::1]:99');
  });

  test('falls back to the configured addresses for empty options', () => {
    const defaults = {
      defaultAdvertiseAddr: '10.1.1.1',
      defaultDataPathAddr: undefined,
      listenAddr: '0.0.0.0:2377',
    };
    expect(chooseAddresses({ advertiseAddr: '', listenAddr: '' }, defaults)).toEqual({
      advertiseAddr: '10.1.1.1',
      listenAddr: '0.0.0.0:2377',
    });
    expect(chooseAddresses({ advertiseAddr: '10.2.2.2', dataPathAddr: '10.3.3.3' }, defaults)).toEqual({
      advertiseAddr: '10.2.2.2',
      dataPathAddr: '10.3.3.3',
      listenAddr: '0.0.0.0:2377',
    });
  });
});

describe('leaveWarning', () => {
  test('describes the effect of leaving on the quorum', () => {
    expect(leaveWarning(1)).toContain('Removing the last manager erases all current state of the swarm.');
    expect(leaveWarning(2)).toContain('leaves 1 managers out of 2. Without a Raft quorum');
    expect(leaveWarning(3)).not.toContain('Without a Raft quorum');
  });
});
