import { newObjectId } from '@skep/kernel';
import { until } from '@skep/kernel/testing';
import type { Node, NodeRole } from '@skep/model';
import { Store, encodeEntry, toEntry, type WriteTx } from '@skep/store';
import { pino } from 'pino';
import { expect, test } from 'vitest';

import type { RaftMemberStatus } from '../../consensus/driver/raft-handle.ts';
import { MembershipController, type MembershipPorts } from './membership-controller.ts';

let ids = 0;
const newId = (): string => {
  ids += 1;
  return newObjectId((count) => new Uint8Array(count).fill(ids));
};

/** Creates nodes with the given desired roles. The first is the leader and the only Raft member. */
function clusterOf(roles: readonly NodeRole[]) {
  const store = new Store();
  let logIndex = 0;
  const run = <T>(fn: (tx: WriteTx) => T): T => {
    const planned = store.plan(fn, { nowMs: 1 });
    logIndex += 1;
    store.apply(encodeEntry(toEntry(planned, { newId })), logIndex);
    return planned.value;
  };
  roles.forEach((role, index) => {
    run((tx) =>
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
  const view: MembershipPorts['view'] = (fn) => fn(store.view());
  const update: MembershipPorts['update'] = (_context, fn) =>
    Promise.resolve({ value: run(fn), rev: logIndex });
  const controller = new MembershipController({
    nodeId: 'n1',
    newId,
    log: pino({ level: 'silent' }),
    isLeading: () => true,
    raftStatus: () => ({ members: [leader], isChangingMembership: false }),
    view,
    update,
  } as unknown as MembershipPorts);
  const node = (id: string): Node | undefined => store.view().get('node', id);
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
