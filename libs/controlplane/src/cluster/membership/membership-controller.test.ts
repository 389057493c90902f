import { until } from '@skep/kernel/testing';
import type { Node, NodeRole } from '@skep/model';
import { expect, test } from 'vitest';

import type { RaftMemberStatus } from '../../consensus/driver/raft-handle.ts';
import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import { MembershipController, type MembershipPorts } from './membership-controller.ts';

/** Creates nodes with the given desired roles. The first is the leader and the only Raft member. */
function clusterOf(roles: readonly NodeRole[]) {
  const state = new MemoryState();
  roles.forEach((role, index) => {
    state.run((tx) =>
      tx.create('node', {
        id: `n${String(index + 1)}`,
        spec: { role, availability: 'active' },
        status: { state: 'ready', addr: '' },
      }),
    );
  });
  const leader: Partial<RaftMemberStatus> = {
    nodeId: 'n1',
    raftId: 1,
    addr: 'a',
    role: 'voter',
    isLeader: true,
  };
  const controller = new MembershipController({
    nodeId: 'n1',
    ...state.ports,
    isLeading: () => true,
    raftStatus: () => ({ members: [leader], isChangingMembership: false }),
  } as unknown as MembershipPorts);
  const node = (id: string): Node | undefined => state.view.get('node', id);
  return { controller, node };
}

test.each<{ readonly when: string; readonly roles: readonly NodeRole[]; readonly expected: NodeRole }>([
  { when: 'all managers were demoted at once', roles: ['worker', 'worker'], expected: 'manager' },
  { when: 'another one is to take over', roles: ['worker', 'manager'], expected: 'worker' },
])("when $when, the leader's desired role is $expected", async ({ roles, expected }) => {
  const { controller, node } = clusterOf(roles);
  controller.start();
  await until(() => node('n1')?.manager !== undefined);
  controller.stop();
  expect(node('n1')?.spec.role).toBe(expected);
});

test("stores a manager's protocol level in its node, and clears it after a downgrade", async () => {
  const { controller, node } = clusterOf(['manager']);
  controller.start();
  controller.announced('n1', { apiUrl: undefined, level: 3 });
  await until(() => node('n1')?.manager?.level === 3);
  controller.announced('n1', { apiUrl: undefined, level: undefined });
  await until(() => node('n1')?.manager?.level === undefined);
  controller.stop();
});
