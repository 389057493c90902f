import { STACK_LABEL, type Node, type ServiceSpec, type Task } from '@skep/model';
import { expect, test } from 'vitest';

import { addRunningTasks } from '../../testing/running-tasks.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService } from '../services/service.ts';
import { decideSleep, reportedUntilMs, type ProxyActivity } from './decide-sleep.ts';
import { sleepGroupsOf } from './sleep-groups.ts';
import { putToSleep } from './sleep.ts';

/** The idle time is one minute. */
const NOW_MS = 3_600_000;
const RECENT_MS = NOW_MS - 59_000;
const STACK = { [STACK_LABEL]: 'shop' };
const BOTH = 'sleep db,web';

interface Case {
  readonly activity?: Partial<ProxyActivity>;
  readonly sinceMs?: number;
  /** A second proxy node. */
  readonly node?: Partial<Node['status']> & { readonly isDrained?: boolean };
  readonly web?: Partial<Task>;
  readonly db?: Partial<Task>;
  readonly dbLabels?: Record<string, string>;
  readonly hasJob?: boolean;
  readonly asleep?: readonly string[];
}

function addProxy(store: TestStore, id: string, { isDrained, ...status }: NonNullable<Case['node']>): void {
  const node = store.addNode(id, { availability: isDrained === true ? 'drain' : 'active' });
  const fields = {
    status: { ...node.status, sinceMs: 0, ...status },
  };
  store.run((tx) => tx.patch('node', id, fields));
}

function decide({ sinceMs = 0, asleep = [], ...input }: Case): string | undefined {
  const store = new TestStore();
  addProxy(store, 'n1', {});
  addProxy(store, 'n2', input.node ?? {});
  const add = (spec: ServiceSpec, task?: Partial<Task>): void =>
    addRunningTasks(
      store,
      store.run((tx) => createService(tx, spec, { newId: () => spec.name })),
      1,
      task,
    );
  const labels = { ...STACK, 'skep.sleep': '1m' };
  add(aSpec('db', { labels: { ...labels, ...input.dbLabels } }), input.db);
  add(
    aSpec('web', { labels: { ...labels, 'skep.domain': 'shop.example', 'skep.domain.port': '80' } }),
    input.web,
  );
  if (input.hasJob === true) {
    add(aSpec('job', { labels: STACK, mode: { type: 'global-job' } }));
  }
  store.run((tx) =>
    putToSleep(
      tx,
      tx.list('service').filter(({ id }) => asleep.includes(id)),
    ),
  );
  const tx = store.view;
  const activity = {
    lastRequestMs: () => 0,
    firstReportMs: () => 0,
    lastReportMs: () => NOW_MS,
    ...input.activity,
  };
  const decision = decideSleep({
    tx,
    group: sleepGroupsOf(tx)[0]!,
    activity,
    sinceMs,
    reportedUntilMs: () => reportedUntilMs(tx, activity, NOW_MS),
    nowMs: NOW_MS,
  });
  return decision?.type === 'sleep'
    ? `sleep ${decision.services
        .map(({ id }) => id)
        .sort()
        .join()}`
    : decision?.type;
}

const silent = { lastReportMs: (id: string) => (id === 'n2' ? undefined : NOW_MS) };

test.each<[string, Case, string | undefined]>([
  ['an idle stack sleeps', {}, BOTH],
  ['a recent request keeps it awake', { activity: { lastRequestMs: () => RECENT_MS } }, undefined],
  ['so does a recent change or election', { sinceMs: RECENT_MS }, undefined],
  ['the longest idle time applies', { dbLabels: { 'skep.sleep': '2h' } }, undefined],
  ['a starting task keeps it awake', { db: { startedAtMs: NOW_MS - 1000 } }, undefined],
  ['so does a missing replica', { db: { desiredState: 'shutdown' } }, undefined],
  ['a running job restarts the idle time', { hasJob: true }, 'busy'],
  ['a proxy that has never reported keeps it awake', { activity: silent }, undefined],
  ['so does one whose reports end early', { activity: { lastReportMs: () => 59_000 } }, undefined],
  ['so does one whose reports begin late', { activity: { firstReportMs: () => RECENT_MS } }, undefined],
  ['so does one that was cut off after the idle time', { node: { state: 'disconnected' } }, undefined],
  ['so does one that has just returned', { node: { sinceMs: NOW_MS - 500 } }, undefined],
  ['a node that is down for long does not', { activity: silent, node: { state: 'down' } }, BOTH],
  [
    'nor does one that is down and drained',
    { activity: silent, node: { state: 'down', sinceMs: NOW_MS, isDrained: true } },
    BOTH,
  ],
  ['a sleeping stack stays asleep', { asleep: ['db', 'web'] }, undefined],
  ['a request wakes it', { asleep: ['db', 'web'], activity: { lastRequestMs: () => 1 } }, 'wake'],
  ['a job wakes it', { asleep: ['db', 'web'], hasJob: true }, 'wake'],
  ['one woken member wakes the others', { asleep: ['db'] }, 'wake'],
])('%s', (_, input, decision) => {
  expect(decide(input)).toBe(decision);
});
