import { LeadershipTakeover, type LeaderDuty } from '@skep/controlplane';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { takeoverPorts } from '../src/http/cluster/takeover.ts';
import { FakeCluster, type FakeManager } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

let cluster: FakeCluster;
let servers: TestApiServer[];
let ids = 0;
/** The follower duties that each application has registered. They run only if a test starts them. */
const followerDuties = new Map<FakeManager, LeaderDuty[]>();

const newId = (): string => `takeover-test-${String((ids += 1))}`;

const byId = (a: FakeManager, b: FakeManager): number => (a.nodeId < b.nodeId ? -1 : 1);

/** Returns the followers in the order in which they request leadership. */
const followers = (): readonly FakeManager[] =>
  cluster.managers.filter((manager) => manager !== cluster.leader).sort(byId);

/** Runs the given number of reconcile passes on both followers and returns the leader. */
async function leaderAfter(passes: number): Promise<FakeManager | undefined> {
  const takeovers = followers().map(
    (manager) =>
      new LeadershipTakeover(
        takeoverPorts(manager, { hostname: manager.name, newId, log: pino({ level: 'silent' }) }),
      ),
  );
  for (let pass = 0; pass < passes; pass += 1) {
    for (const takeover of takeovers) {
      await takeover.reconcile();
    }
  }
  return cluster.leader;
}

beforeAll(async () => {
  cluster = new FakeCluster(3);
  for (const manager of cluster.managers) {
    const addDuty = manager.addDuty.bind(manager);
    vi.spyOn(manager, 'addDuty').mockImplementation((duty, role) => {
      if (role !== 'follower') {
        return addDuty(duty, role);
      }
      followerDuties.set(manager, [...(followerDuties.get(manager) ?? []), duty]);
      return () => duty.stop();
    });
  }
  servers = await Promise.all(cluster.managers.map((manager) => TestApiServer.start(manager)));
});

afterAll(async () => {
  await Promise.all(servers.map((edge) => edge.stop()));
});

test('takes leadership once more nodes are stranded at this manager than the leader has', async () => {
  const first = cluster.leader;
  const next = followers()[1]!;
  const ready = next.view((tx) => tx.list('node')).map(({ id }) => id);
  const stranded = Array.from({ length: ready.length + 1 }, newId);
  const spec = { role: 'worker', availability: 'active' } as const;
  cluster.commit((tx) => {
    stranded.forEach((id) => tx.create('node', { id, spec, status: { state: 'disconnected', addr: '' } }));
  });
  const contacts = vi
    .spyOn(next, 'recentContacts')
    .mockReturnValue([...ready, 'removed', ...stranded.slice(1)]);
  expect(await leaderAfter(9)).toBe(first);
  contacts.mockReturnValue(stranded);
  expect(await leaderAfter(3)).toBe(next);
  contacts.mockRestore();
});

test('the application runs the takeover as a follower duty', async () => {
  const next = followers()[0]!;
  vi.spyOn(next, 'recentContacts').mockReturnValue(next.view((tx) => tx.list('node')).map(({ id }) => id));
  followerDuties.get(next)?.forEach((duty) => duty.start());
  await vi.waitUntil(() => cluster.leader === next, { timeout: 20_000 });
  expect(cluster.leader).toBe(next);
}, 30_000);
