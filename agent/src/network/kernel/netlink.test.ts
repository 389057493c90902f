import { requireIp, requirePrefix } from '@skep/kernel';
import { describe, expect, test } from 'vitest';

import { containerRequests, hostRequests } from '../container/interface-setup.ts';
import type { InterfacePlan } from '../container/interface-setup.ts';
import { DEFAULT_NAMING } from '../state/naming.ts';
import { sampleAttachment } from '../testing/sample-cluster.ts';
import { addAddress, addRoute, decodeAcks, encodeBatch } from './netlink.ts';

const ROUTED: InterfacePlan = {
  naming: DEFAULT_NAMING,
  attachment: sampleAttachment('c', 'front', '10.0.1.11'),
  bridgeName: undefined,
  group: 0x520003e9,
  gateway: '10.0.1.1',
  mtu: 1450,
  isDefaultRoute: true,
};
const BRIDGED: InterfacePlan = { ...ROUTED, bridgeName: 'skb0', group: 0 };

const whatOf = (requests: readonly { readonly what: string }[]): string[] => requests.map(({ what }) => what);

describe('a new interface', () => {
  test('on a routed network reaches its subnet through the host, without ARP', () => {
    expect(whatOf(containerRequests(ROUTED, 2))).toEqual([
      'give 10.0.1.11',
      'bring up interface eth0',
      'add the neighbour entry of the gateway',
      'set the route to 10.0.1.1/32',
      'set the route to 10.0.1.0/24',
      'set the route to 0.0.0.0/0',
    ]);
    const [pair] = hostRequests(ROUTED, 9, undefined);
    // The host end: its name, and the MAC address shared by all routed veths.
    expect(pair?.body.includes('skv')).toBe(true);
    expect(pair?.body.includes(Buffer.from('025300000001', 'hex'))).toBe(true);
    // The container end: its name and MAC address.
    expect(pair?.body.includes('eth0\0')).toBe(true);
    expect(pair?.body.includes(Buffer.from('02420a00010b', 'hex'))).toBe(true);
  });

  test('on a bridge becomes a hairpin port if the bridge exists', () => {
    expect(whatOf(containerRequests({ ...BRIDGED, isDefaultRoute: false }, 2))).toEqual([
      'give 10.0.1.11',
      'bring up interface eth0',
    ]);
    const steps = (bridgeIndex: number | undefined): number => hostRequests(BRIDGED, 9, bridgeIndex).length;
    expect([steps(5), steps(undefined)]).toEqual([4, 3]);
  });
});

describe('netlink messages', () => {
  const address = addAddress({
    deviceIndex: 2,
    address: requireIp('10.0.1.11'),
    prefixLength: 24,
    isRouted: true,
  });
  const route = addRoute({
    deviceIndex: 2,
    destination: requirePrefix('0.0.0.0/0'),
    gateway: requireIp('10.0.1.1'),
  });

  test('are encoded byte for byte', () => {
    expect(encodeBatch([address, route], 7).toString('hex')).toBe(
      [
        // length, RTM_NEWADDR, flags, sequence, port
        '30000000' + '1400' + '0506' + '07000000' + '00000000',
        // AF_INET/24 on device 2; local, address, flags "no route of the subnet"
        '02180000' + '02000000' + '08000200' + '0a00010b' + '08000100' + '0a00010b' + '08000800' + '00020000',
        '2c000000' + '1800' + '0505' + '08000000' + '00000000',
        // AF_INET/0, main table, boot, universe, unicast; gateway, device
        '02000000' + 'fe030001' + '00000000' + '08000500' + '0a000101' + '08000400' + '02000000',
      ].join(''),
    );
  });

  test('are acknowledged individually', () => {
    const ack = (sequence: number, code: number): Buffer => {
      const bytes = Buffer.alloc(36);
      bytes.writeUInt32LE(36, 0);
      bytes.writeUInt16LE(2, 4);
      bytes.writeUInt32LE(sequence, 8);
      bytes.writeInt32LE(code, 16);
      return bytes;
    };
    expect(decodeAcks(Buffer.concat([ack(7, 0), ack(8, -17)]))).toEqual([
      { sequence: 7, errno: 0 },
      { sequence: 8, errno: 17 },
    ]);
    expect(decodeAcks(Buffer.from('00'))).toEqual([]);
  });
});
