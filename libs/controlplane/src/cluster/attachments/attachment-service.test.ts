import { allocateNetwork } from '@skep/orchestrator';
import { createNetwork } from '@skep/orchestrator/features/networks/network';
import type { WireContainer } from '@skep/wire';
import { expect, test } from 'vitest';

import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import type { RpcServerPorts } from '../../transport/rpc-server.ts';
import { RpcLoopback, following } from '../../transport/testing/rpc-loopback.ts';
import { AttachmentService } from './attachment-service.ts';

/** Nodes n1 and n2, and the attachable network `open`. */
function newCluster(ports: Partial<RpcServerPorts> = {}) {
  const state = new MemoryState();
  const { store, newId } = state;
  state.run((tx) => {
    for (const id of ['n1', 'n2']) {
      const status = { state: 'ready', addr: '10.1.0.1' } as const;
      tx.create('node', { id, spec: { role: 'worker', availability: 'active' }, status });
    }
    const configs = [{ subnet: '10.20.0.0/23' }];
    const closed = { configs: [{ subnet: '10.30.0.0/24' }] };
    allocateNetwork(tx, createNetwork(tx, { name: 'closed', ipam: closed }, { newId }));
    allocateNetwork(tx, createNetwork(tx, { name: 'open', attachable: true, ipam: { configs } }, { newId }));
  });
  const service = new AttachmentService(state.ports);
  const attach = async (nodeId: string, containers: readonly WireContainer[], isOpen = true) => {
    const loopback = new RpcLoopback(
      {
        setAttachments: (request, { channel }) =>
          service.set(request, { nodeId, channel: { ...channel, isOpen } }),
      },
      ports,
    );
    return (await loopback.client(nodeId).call('setAttachments', { containers: [...containers] })).places;
  };
  return { store, attach, service };
}

const newContainer = (name: string, network = 'open'): WireContainer => ({
  containerId: name,
  name,
  isRunning: true,
  networks: [{ network, aliases: [] }],
});

test('splits a large request across several entries', async () => {
  const { store, attach } = newCluster();
  const many = Array.from({ length: 190 }, (_, index) => newContainer(`c${String(index)}`));
  const results = await attach('n1', many);
  expect(new Set(results.map(({ given }) => given?.address)).size).toBe(190);
  const others = many.map(({ name }) => newContainer(`other-${name}`));
  expect(await attach('n1', others)).toHaveLength(190);
  expect(store.view().count('attachment')).toBe(190);
});

test('returns a separate result for each attachment', async () => {
  const { attach } = newCluster();
  expect(await attach('n1', [newContainer('a', 'nowhere'), newContainer('b')])).toEqual([
    {
      containerId: 'a',
      network: 'nowhere',
      error: expect.objectContaining({ code: 'not_found', message: 'network nowhere not found' }) as unknown,
    },
    {
      containerId: 'b',
      network: 'open',
      given: expect.objectContaining({ networkName: 'open', address: '10.20.0.2/23' }) as unknown,
    },
  ]);
});

test('ignores the request of a disconnected node, and redirects to the leader on a follower', async () => {
  const { store, attach } = newCluster();
  await expect(attach('n1', [newContainer('a')], false)).rejects.toThrow('has disconnected');
  expect(store.view().count('attachment')).toBe(0);
  const follower = newCluster(following('10.0.0.1:2377'));
  await expect(follower.attach('n1', [])).rejects.toMatchObject({
    code: 'not_leader',
    details: { leaderAddr: '10.0.0.1:2377' },
  });
});

test('finds only attachable networks, also on a follower', () => {
  const { service } = newCluster(following());
  expect(service.find('open')).toMatchObject({ name: 'open', isAttachable: true });
  expect([service.find('closed'), service.find('nowhere')]).toEqual([undefined, undefined]);
});
