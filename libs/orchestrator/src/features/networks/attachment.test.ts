import { expect, test } from 'vitest';

import { removeNode } from '../../admin/nodes/node.ts';
import { checkUniqueAllocations, findAddressLeak } from '../../checkers/index.ts';
import { allocateNetwork } from '../../placement/allocator/allocate.ts';
import { AddressAllocator } from '../../placement/allocator/ipam.ts';
import { TestStore } from '../../testing/test-store.ts';
import { setAttachments, type NodeContainer, type AttachmentRequest } from './attachment.ts';
import { createNetwork, removeNetwork } from './network.ts';

/** A store with two nodes, a small attachable network `open`, and a non-attachable network `closed`. */
class AttachmentFixture extends TestStore {
  readonly allocator = new AddressAllocator();

  constructor() {
    super();
    const ipam = { configs: [{ subnet: '10.20.0.0/29', auxAddresses: { printer: '10.20.0.2' } }] };
    this.run((tx) => createNetwork(tx, { name: 'open', attachable: true, ipam }, this));
    this.run((tx) => createNetwork(tx, { name: 'closed' }, this));
    this.run((tx) => tx.list('network').forEach((network) => allocateNetwork(tx, network)));
    this.addNode('n1');
    this.addNode('n2');
  }

  /** Reports a node's containers. Returns `<address>` or `<code>: <message>` for each requested network. */
  report(nodeId: string, ...containers: NodeContainer[]): string[] {
    const { results, isComplete } = this.run((tx) => setAttachments(tx, { nodeId, containers }, this));
    checkUniqueAllocations(this.view);
    expect(findAddressLeak(this.view)).toBeUndefined();
    expect(isComplete).toBe(true);
    return results.map((result) =>
      'error' in result ? `${result.error.code}: ${result.error.message}` : result.address,
    );
  }
}

function aContainer(
  name: string,
  network: Partial<AttachmentRequest> = {},
  changes: Partial<NodeContainer> = {},
): NodeContainer {
  const networks = [{ network: 'open', aliases: [], ...network }];
  return { containerId: `${name}-id`, name, isRunning: true, networks, ...changes };
}

test('allocates unique, stable addresses across nodes', () => {
  const fixture = new AttachmentFixture();
  expect(fixture.report('n1', aContainer('a'), aContainer('b'))).toEqual(['10.20.0.3/29', '10.20.0.4/29']);
  expect(fixture.report('n2', aContainer('a'))).toEqual(['10.20.0.5/29']);
  const { logIndex } = fixture.view;
  expect(fixture.report('n1', aContainer('a'), aContainer('b'))).toEqual(['10.20.0.3/29', '10.20.0.4/29']);
  expect(fixture.view.list('attachment').every(({ version }) => version <= logIndex)).toBe(true);
});

test('releases the addresses of unreported containers, and reports an exhausted network', () => {
  const fixture = new AttachmentFixture();
  const four = ['a', 'b', 'c', 'd'].map((name) => aContainer(name));
  expect(fixture.report('n1', ...four)).toHaveLength(4);
  expect(fixture.report('n2', aContainer('e'))).toEqual([
    'resource_exhausted: could not find an available IP on network open',
  ]);
  fixture.report('n1', aContainer('b'));
  expect(fixture.report('n2', aContainer('e'))).toEqual(['10.20.0.3/29']);
  fixture.report('n2');
  fixture.report('n1');
  expect(fixture.view.list('attachment')).toEqual([]);
});

test('allocates a static address, or explains why it cannot', () => {
  const fixture = new AttachmentFixture();
  expect(fixture.report('n1', aContainer('a', { address: '10.20.0.6' }))).toEqual(['10.20.0.6/29']);
  const cases: [string, string][] = [
    ['10.20.0.6', 'is in use by container a; choose another address, or omit it'],
    ['10.20.0.2', "is reserved for printer by the network's aux_addresses; choose another"],
    ['10.30.0.2', "is not in the network's subnet 10.20.0.0/29; choose an address in that subnet"],
  ];
  for (const [address, reason] of cases) {
    expect(fixture.report('n2', aContainer('b', { address }))).toEqual([
      `invalid_argument: network open: the address ${address} ${reason}`,
    ]);
  }
});

test('rejects non-attachable and unknown networks without affecting other containers', () => {
  const fixture = new AttachmentFixture();
  expect(
    fixture.report(
      'n1',
      aContainer('a', { network: 'closed' }),
      aContainer('b', { network: 'nowhere' }),
      aContainer('c'),
    ),
  ).toEqual([
    'permission_denied: network closed not manually attachable',
    'not_found: network nowhere not found',
    '10.20.0.3/29',
  ]);
});

test('rejects removal of a network with containers, and lists them', () => {
  const fixture = new AttachmentFixture();
  fixture.report('n1', aContainer('web'));
  expect(fixture.errorOf((tx) => removeNetwork(tx, 'open'))).toBe(
    'failed_precondition: network open is in use by containers: web on host-n1; remove or disconnect them first',
  );
  fixture.report('n1');
  fixture.run((tx) => removeNetwork(tx, 'open'));
});

test("removing a node releases its containers' addresses", () => {
  const fixture = new AttachmentFixture();
  fixture.report('n1', aContainer('web'));
  fixture.run((tx) => removeNode(tx, { node: 'n1', force: true }));
  expect(fixture.view.list('attachment')).toEqual([]);
  expect(findAddressLeak(fixture.view)).toBeUndefined();
});
