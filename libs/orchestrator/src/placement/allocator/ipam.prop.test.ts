import { containsIp, isSwarmError, lastOf, overlapsPrefix, requireIp, requirePrefix } from '@skep/kernel';
import fc from 'fast-check';
import { expect, test } from 'vitest';

import { createNetwork, removeNetwork } from '../../features/networks/network.ts';
import { TestStore } from '../../testing/test-store.ts';
import { allocateNetwork } from './allocate.ts';
import { AddressAllocator } from './ipam.ts';

const Step = fc.record({
  remove: fc.boolean(),
  index: fc.integer({ min: 0, max: 9 }),
  subnet: fc.option(
    fc.tuple(
      fc.integer({ min: 0, max: 3 }),
      fc.integer({ min: 0, max: 7 }),
      fc.integer({ min: 20, max: 28 }),
    ),
    { nil: undefined },
  ),
});

test('networks never overlap or share a VNI after any sequence of creates and removes', () => {
  fc.assert(
    fc.property(fc.array(Step, { maxLength: 40 }), (steps) => {
      const store = new TestStore(['10.0.0.0/20', '10.3.0.0/22']);
      for (const { remove, index, subnet } of steps) {
        const name = `n${String(index)}`;
        const text =
          subnet === undefined
            ? undefined
            : `10.${String(subnet[0])}.${String(subnet[1] * 4)}.0/${String(subnet[2])}`;
        try {
          store.run((tx) => {
            if (remove) {
              return removeNetwork(tx, name);
            }
            const ipam = text === undefined ? {} : { ipam: { configs: [{ subnet: text }] } };
            return allocateNetwork(tx, createNetwork(tx, { name, ...ipam }, store));
          });
        } catch (error) {
          expect(isSwarmError(error)).toBe(true);
        }
        const networks = store.view.list('network').filter(({ ipam }) => ipam !== undefined);
        const subnets = networks
          .flatMap(({ ipam }) => ipam ?? [])
          .map((entry) => requirePrefix(entry.subnet));
        subnets.forEach((a, i) =>
          subnets.slice(i + 1).forEach((b) => expect(overlapsPrefix(a, b)).toBe(false)),
        );
        expect(new Set(networks.map(({ vni }) => vni)).size).toBe(networks.length);
      }
    }),
    { numRuns: 150 },
  );
});

test('allocates every address of the range except the gateway, network and broadcast addresses', () => {
  fc.assert(
    fc.property(
      fc.integer({ min: 24, max: 29 }),
      fc.integer({ min: 0, max: 3 }),
      (prefixLength, gatewayHost) => {
        const store = new TestStore();
        const text = `10.9.0.0/${String(prefixLength)}`;
        const gateway = `10.9.0.${String(gatewayHost + 1)}`;
        const network = store.run((tx) => {
          const created = createNetwork(
            tx,
            { name: 'n', ipam: { configs: [{ subnet: text, gateway }] } },
            store,
          );
          allocateNetwork(tx, created);
          return created;
        });
        const subnet = requirePrefix(text);
        const seen = new Set<string>();
        const allocator = new AddressAllocator();
        for (;;) {
          const stored = store.view.get('network', network.id)!;
          const chosen = allocator.choose(store.view, stored);
          if (!chosen.ok) {
            expect(chosen.error.message).toBe('could not find an available IP on network n');
            break;
          }
          const address = requireIp(chosen.value.split('/')[0]!);
          expect(containsIp(subnet, address)).toBe(true);
          expect([subnet.first, lastOf(subnet), requireIp(gateway).value]).not.toContain(address.value);
          expect(seen.has(chosen.value)).toBe(false);
          seen.add(chosen.value);
          const slot = seen.size;
          store.run((tx) =>
            tx.create('task', {
              id: `t${String(slot)}`,
              serviceId: 's',
              serviceName: 's',
              slot,
              spec: { container: { image: 'x' } },
              specVersion: 1,
              status: { state: 'running', atMs: 1, message: '' },
              desiredState: 'running',
              networks: [{ networkId: network.id, addresses: [chosen.value] }],
            }),
          );
        }
        expect(seen.size).toBe(2 ** (32 - prefixLength) - 3);
      },
    ),
    { numRuns: 30 },
  );
}, 60_000);
