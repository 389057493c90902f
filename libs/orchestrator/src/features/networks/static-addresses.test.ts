import type { ServiceSpec } from '@skep/model';
import { expect, test } from 'vitest';

import { checkUniqueAllocations, findAddressLeak } from '../../checkers/index.ts';
import { allocateNetwork, allocateService, allocateTask } from '../../placement/allocator/allocate.ts';
import { AddressAllocator } from '../../placement/allocator/ipam.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService, removeService, updateService } from '../services/service.ts';
import { createNetwork } from './network.ts';

const SUBNET = { subnet: '10.20.0.0/28', auxAddresses: { printer: '10.20.0.2' } };

/** A store with a small network `inner`, and a network `auto` with a dynamic subnet. */
class AddressFixture extends TestStore {
  readonly allocator = new AddressAllocator();

  constructor() {
    super();
    this.run((tx) => createNetwork(tx, { name: 'inner', ipam: { configs: [SUBNET] } }, this));
    this.run((tx) => createNetwork(tx, { name: 'auto' }, this));
    this.run((tx) => tx.list('network').forEach((network) => allocateNetwork(tx, network)));
  }

  spec(name: string, ipv4Address?: string, changes: Partial<ServiceSpec> = {}): ServiceSpec {
    const network = ipv4Address === undefined ? { target: 'inner' } : { target: 'inner', ipv4Address };
    return aSpec(name, { task: { container: { image: 'sample' }, networks: [network] }, ...changes });
  }

  create(...args: Parameters<AddressFixture['spec']>): void {
    this.run((tx) => createService(tx, this.spec(...args), this));
  }

  /** Runs the allocator, checks its invariants, and returns each service's VIP. */
  addresses(): Record<string, string | undefined> {
    this.run((tx) => tx.list('service').forEach((service) => allocateService(tx, service, this.allocator)));
    checkUniqueAllocations(this.view);
    expect(findAddressLeak(this.view)).toBeUndefined();
    return Object.fromEntries(
      this.view.list('service').map(({ spec, endpoint }) => [spec.name, endpoint?.virtualIps[0]?.address]),
    );
  }
}

test('reserves a static VIP regardless of allocation order', () => {
  const fixture = new AddressFixture();
  fixture.create('first');
  fixture.create('dns', '10.20.0.3');
  expect(findAddressLeak(fixture.view)).toBeUndefined();
  expect(fixture.addresses()).toEqual({ first: '10.20.0.4/28', dns: '10.20.0.3/28' });
});

test('changes a static VIP without replacing tasks', () => {
  const fixture = new AddressFixture();
  fixture.create('dns', '10.20.0.3');
  fixture.addresses();
  const updated = fixture.run((tx) =>
    updateService(tx, { service: 'dns', spec: fixture.spec('dns', '10.20.0.9') }),
  );
  expect(updated.updateStatus).toBeUndefined();
  expect(fixture.addresses()).toEqual({ dns: '10.20.0.9/28' });
  fixture.create('next', '10.20.0.3');
  expect(fixture.addresses()).toEqual({ dns: '10.20.0.9/28', next: '10.20.0.3/28' });
  fixture.run((tx) => updateService(tx, { service: 'dns', spec: fixture.spec('dns') }));
  expect(fixture.addresses()['dns']).toBe('10.20.0.9/28');
});

test.each<[string, string, Partial<ServiceSpec>, string]>([
  ['outside the subnet', '10.21.0.3', {}, "on network inner is not in the network's subnet 10.20.0.0/28"],
  ['the gateway', '10.20.0.1', {}, "on network inner is the network's gateway"],
  ['reserved', '10.20.0.2', {}, 'on network inner is reserved for printer'],
  ['taken by a service', '10.20.0.4', {}, 'on network inner is in use by service web; choose another'],
  ['taken by a task', '10.20.0.3', {}, 'on network inner is in use by a task of service web; choose another'],
  [
    'for a dnsrr service',
    '10.20.0.6',
    { endpoint: { mode: 'dnsrr' } },
    'is a virtual IP, which endpoint mode dnsrr',
  ],
])('rejects an address that is %s', (_name, address, changes, reason) => {
  const fixture = new AddressFixture();
  fixture.create('web', '10.20.0.4');
  fixture.addresses();
  fixture.run((tx) => {
    const [service] = tx.list('service');
    const task = tx.create('task', {
      id: 't1',
      serviceId: service!.id,
      serviceName: 'web',
      slot: 1,
      specVersion: 1,
      spec: service!.spec.task,
      desiredState: 'running',
      networks: [],
      status: { state: 'new', atMs: 0, message: '' },
    });
    allocateTask(tx, service!, task, fixture.allocator);
  });
  expect(fixture.view.get('task', 't1')?.networks[0]?.addresses).toEqual(['10.20.0.3/28']);
  expect(
    fixture.errorOf((tx) => createService(tx, fixture.spec('dns', address, changes), fixture)),
  ).toContain(`invalid_argument: service dns: the address ${address} ${reason}`);
});

test('rejects a static VIP on a dynamic subnet, or one held by a service being removed', () => {
  const fixture = new AddressFixture();
  const spec = aSpec('dns', {
    task: { container: { image: 'sample' }, networks: [{ target: 'auto', ipv4Address: '10.0.1.5' }] },
  });
  expect(fixture.errorOf((tx) => createService(tx, spec, fixture))).toContain('auto has none');
  fixture.create('dns', '10.20.0.3');
  fixture.addresses();
  fixture.run((tx) => removeService(tx, 'dns'));
  expect(fixture.errorOf((tx) => createService(tx, fixture.spec('dns', '10.20.0.3'), fixture))).toContain(
    'is in use by service dns, which is being removed',
  );
});
