import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { processTimers } from '@skep/io/timers';

import { movedState } from '../membership/address-change.ts';
import { AddressFollower, type LostAddress } from './address-follower.ts';
import type { HostAddress, NodeAddresses } from './address.ts';

/** A host whose addresses are written as `eth0=10.0.0.1/24`. */
class Host {
  node: NodeAddresses;
  lost: LostAddress | undefined;
  renewals = 0;
  canRenew = true;
  writes = 0;
  #addresses: HostAddress[] = [];
  #file: unknown;
  #follower: AddressFollower | undefined;

  constructor(addresses: string, node: Partial<NodeAddresses> = {}) {
    this.node = { advertiseAddr: '10.0.0.1', listenAddr: '0.0.0.0:2377', ...node };
    this.set(addresses);
  }

  set(addresses: string): void {
    this.#addresses = addresses.split(' ').map((text) => {
      const [iface = '', cidr = ''] = text.split('=');
      const family = cidr.includes(':') ? 'IPv6' : 'IPv4';
      return { iface, cidr, address: cidr.split('/')[0] ?? '', family, internal: false };
    });
  }

  async boot(advertiseAddr?: string): Promise<this> {
    this.#follower?.stop();
    this.#follower = new AddressFollower({
      store: {
        readAddresses: () => Promise.resolve(this.#file),
        writeAddresses: (record) => {
          this.#file = JSON.parse(JSON.stringify(record));
          this.writes += 1;
          return Promise.resolve();
        },
      },
      settings: { advertiseAddr, dataPathAddr: undefined },
      current: () => this.node,
      hostAddresses: () => this.#addresses,
      isAssigned: (candidate) => this.#addresses.some(({ address }) => address === candidate),
      move: (changed) => {
        this.node = { ...this.node, ...changed };
      },
      lost: (lost) => {
        this.lost = lost;
      },
      renewCertificate: () => {
        this.renewals += this.canRenew ? 1 : 0;
        return this.canRenew ? Promise.resolve() : Promise.reject(new Error('no leader'));
      },
      timers: processTimers,
      log: pino({ level: 'silent' }),
    });
    await this.#follower.start();
    return this;
  }
}

const advanceSeconds = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

describe('address follower', () => {
  test.each([
    ['another subnet', 'eth0=192.168.1.5/24 eth1=203.0.113.1/24', '192.168.1.5'],
    ['a floating IP', 'eth0=10.0.0.9/24 eth0=10.0.0.100/32', '10.0.0.9'],
    ['a renamed interface', 'ens3=172.16.0.4/24 eth1=203.0.113.1/24', '172.16.0.4'],
    ['only the public interface', 'eth1=203.0.113.2/24 skb0=172.17.0.1/16', undefined],
    ['two new addresses', 'eth0=10.0.0.8/24 eth0=10.0.0.9/24', undefined],
    ['no usable address', 'eth0=169.254.3.3/16 eth0=fd00::1/64', undefined],
  ])('handles a change with %s', async (_title, after, expected) => {
    const host = await new Host('eth0=10.0.0.1/24 eth1=203.0.113.1/24').boot();
    host.set(after);
    await advanceSeconds(20);
    expect(host.node.advertiseAddr).toBe(expected ?? '10.0.0.1');
    expect(host.lost?.address).toBe(expected === undefined ? '10.0.0.1' : undefined);
  });

  test('follows a change at boot, and renews the certificate once the leader is reachable', async () => {
    const host = await new Host('eth0=10.0.0.1/24').boot();
    host.set('eth0=10.0.0.2/24');
    host.canRenew = false;
    await host.boot();
    await advanceSeconds(5);
    expect(host.node.advertiseAddr).toBe('10.0.0.2');
    host.canRenew = true;
    await host.boot();
    await advanceSeconds(60);
    expect(host.renewals).toBe(1);
  });

  test('follows a separate data path address', async () => {
    const host = await new Host('eth0=10.0.0.1/24 eth1=10.1.0.1/24', { dataPathAddr: '10.1.0.1' }).boot();
    host.set('eth0=10.0.0.1/24 eth1=10.1.0.2/24');
    await advanceSeconds(3);
    expect(host.node).toMatchObject({ advertiseAddr: '10.0.0.1', dataPathAddr: '10.1.0.2' });
  });

  test('keeps a NAT address, and writes its file once', async () => {
    const host = await new Host('eth0=10.0.0.1/24', { advertiseAddr: '203.0.113.7' }).boot('eth0');
    host.set('eth0=10.0.0.2/24');
    await host.boot('eth0');
    await advanceSeconds(100);
    expect(host).toMatchObject({ node: { advertiseAddr: '203.0.113.7' }, lost: undefined, writes: 1 });
  });

  test('keeps an address that returns after a short outage', async () => {
    const host = await new Host('eth0=10.0.0.1/24 eth0=10.0.0.50/24').boot();
    host.set('eth0=10.0.0.50/24');
    await advanceSeconds(10);
    host.set('eth0=10.0.0.1/24 eth0=10.0.0.50/24');
    await advanceSeconds(30);
    expect(host).toMatchObject({ node: { advertiseAddr: '10.0.0.1' }, lost: undefined });
  });

  test('lets a changed setting resolve an ambiguous change', async () => {
    const host = await new Host('eth0=10.0.0.1/24').boot();
    host.set('eth0=10.0.0.8/24 eth0=10.0.0.9/24');
    await advanceSeconds(5);
    await host.boot('10.0.0.9');
    expect(host).toMatchObject({ node: { advertiseAddr: '10.0.0.9' }, lost: undefined });
  });
});

test('a bound listen address and the own manager entry follow the advertised address', () => {
  const managers = [
    { nodeId: 'a', addr: '10.0.0.1:2400' },
    { nodeId: 'b', addr: '10.0.0.2:2377' },
  ];
  const state = { v: 1, nodeId: 'a', clusterId: 'c', role: 'manager', dataPathPort: 4789 } as const;
  const before = { ...state, managers, advertiseAddr: '10.0.0.1', listenAddr: '10.0.0.1:2400' };
  expect(movedState(before, { advertiseAddr: '10.0.0.9' })).toMatchObject({
    listenAddr: '10.0.0.9:2400',
    managers: [{ addr: '10.0.0.9:2400' }, { addr: '10.0.0.2:2377' }],
  });
});
