import { expect, test } from 'vitest';

import { Listeners, SwarmError } from '@skep/kernel';
import { setUnknownLeases } from '@skep/orchestrator';
import type { LeaseResponse } from '@skep/wire';

import { ControllerLoop } from '../../consensus/leadership/controller.ts';
import { MiniCluster } from '../loops/testing/mini-cluster.ts';
import { LeaseController, type LeaseCall, type LeasePorts } from './lease-controller.ts';

/** A leader whose only leased task, `t1`, runs on the node `n1`. */
function setUp() {
  const state = new MiniCluster();
  state.loops.stop();
  state.addNode('n1');
  state.silent.add('n1');
  const openSession = (sessionEpoch: number) => state.run((tx) => tx.patch('node', 'n1', { sessionEpoch }));
  openSession(1);
  for (const id of ['t1', 'plain']) {
    state.run((tx) =>
      tx.create('task', {
        id,
        serviceId: id,
        serviceName: 'db',
        slot: 1,
        nodeId: 'n1',
        spec: { container: { image: 'db' } },
        specVersion: 1,
        status: { state: 'running', atMs: 0, message: 'started' },
        desiredState: 'running',
        networks: [],
        ...(id === 't1' ? { isLeased: true } : {}),
      }),
    );
  }
  const requests = new Listeners<LeaseCall>();
  const raft = { canCommit: true, term: 7, proposedTerms: [] as unknown[], confirm: () => Promise.resolve() };
  const ports: LeasePorts = {
    ...state.ports,
    update: (context, fn) => {
      raft.proposedTerms.push(context.term);
      return raft.canCommit
        ? state.ports.update(context, fn)
        : Promise.reject(new SwarmError('unavailable', 'no quorum'));
    },
    managers: () => [{ nodeId: 'm1' }],
    raftTerm: () => raft.term,
    confirmLeadership: () => raft.confirm(),
    onRequest: (callback) => requests.add(callback),
  };
  const loop = new ControllerLoop(ports, (term) => new LeaseController(ports, term));
  loop.start();
  const request = async ({ nodeId = 'n1', epoch = 1, isExtended = false } = {}) => {
    let response: LeaseResponse | undefined;
    requests.emit({
      session: { nodeId, epoch, post: (message) => (response = message) },
      request: { t: 'renewLeases', sentAtMs: 5, taskIds: ['t1', 'unknown'], isExtended },
    });
    await state.passAsync(0);
    return response;
  };
  const stateOf = (id: string) => state.view.get('task', id)?.status.state;
  const expectExpiryAfter = async (delayMs: number) => {
    await state.passAsync(delayMs - 1);
    expect(stateOf('t1')).toBe('running');
    await state.passAsync(1);
    expect([stateOf('t1'), stateOf('plain')]).toEqual(['orphaned', 'running']);
  };
  const elect = () => {
    loop.stop();
    loop.start();
  };
  return { state, raft, request, openSession, expectExpiryAfter, elect };
}

test('records the stop of a task 21 seconds after the last grant', async () => {
  const { state, request, expectExpiryAfter } = setUp();
  await state.passAsync(15_000);
  expect(await request()).toMatchObject({
    sentAtMs: 5,
    granted: ['t1'],
    refused: ['unknown'],
    mayStart: true,
  });
  await expectExpiryAfter(21_000);
  expect(state.recordedEvents()).toMatchObject([{ action: 'task.fenced', attributes: { node: 'n1' } }]);
  expect(await request()).toMatchObject({ granted: [] });
});

test('another node cannot renew a lease', async () => {
  const { state, request, expectExpiryAfter } = setUp();
  await state.passAsync(15_000);
  expect(await request({ nodeId: 'n2' })).toMatchObject({ granted: [] });
  await expectExpiryAfter(6_000);
});

test('refuses a lease whose expiry may still be committed, and proposes that only in its own term', async () => {
  const { state, raft, request } = setUp();
  raft.canCommit = false;
  raft.term += 2;
  await state.passAsync(21_000);
  expect(await request()).toMatchObject({ granted: [], refused: ['t1', 'unknown'] });
  expect(raft.proposedTerms).toEqual([7]);
});

test('grants nothing if its term ends during the confirmation', async () => {
  const { raft, request, elect } = setUp();
  raft.confirm = () => Promise.resolve().then(elect);
  expect(await request()).toBeUndefined();
});

test('a new leader waits for an extension, until the next session ends it', async () => {
  const { state, request, openSession, expectExpiryAfter, elect } = setUp();
  expect(await request({ isExtended: true })).toMatchObject({ granted: ['t1'], isExtended: true });
  elect();
  await state.passAsync(40_000);
  openSession(2);
  expect(await request({ nodeId: 'n2', epoch: 1, isExtended: true })).toMatchObject({ isExtended: false });
  await expectExpiryAfter(21_000);
});

test('a session that was replaced gets no extension', async () => {
  const { request, openSession } = setUp();
  openSession(2);
  expect(await request({ epoch: 1, isExtended: true })).toMatchObject({ isExtended: false });
});

test('the lease of a removed node may have been extended', async () => {
  const { state, expectExpiryAfter } = setUp();
  state.run((tx) => tx.remove('node', 'n1'));
  await expectExpiryAfter(76_000);
});

test('after a restore, no task starts until an extended lease would have expired', async () => {
  const { state, request } = setUp();
  state.addNode('m2', { role: 'manager' });
  expect(await request()).toMatchObject({ mayStart: false });
  state.run((tx) => {
    tx.remove('node', 'm2');
    setUnknownLeases(tx, true);
  });
  await state.passAsync(75_999);
  expect(await request()).toMatchObject({ granted: ['t1'], mayStart: false });
  await state.passAsync(1);
  expect(await request()).toMatchObject({ granted: ['t1'], mayStart: true });
});
