import type { AutoscaleStatus, Service, TaskSpec } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { replicasIn } from '../../core/tasks/replicas.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { aSpec } from '../../testing/test-store.ts';
import { createService, scaleService, updateService } from '../services/service.ts';
import { applyAutoscale } from './autoscale.ts';
import { evaluateAutoscale } from './evaluate.ts';
import type { AutoscaleSamples, ReportTime } from './observe.ts';
import type { AutoscaleHistory } from './stabilize.ts';

const TICK_MS = 5000;

/** Two nodes that report every 10 seconds, and a service with a range of 1 to 10 and a down window of one minute. */
class Fixture {
  readonly cluster = new FakeCluster();
  readonly decisions: string[] = [];
  /** The usage of each task, and the request rate of each proxy. */
  usage = { cpu: 1, memory: 0, requests: 0 };
  readonly reportAgesMs = new Map<string, number>();
  history: AutoscaleHistory | undefined;
  status!: AutoscaleStatus;
  #monotonicMs = 0;

  constructor(
    replicas: number,
    options: Record<string, string> = { cpu: '1' },
    task: Partial<TaskSpec> = {},
  ) {
    const { cluster } = this;
    for (const id of ['a', 'b']) {
      cluster.addNode(id);
    }
    const spec = aSpec('web', {
      mode: { type: 'replicated', replicas },
      task: { container: { image: 'a' }, ...task },
    });
    const { id } = cluster.run((tx) => createService(tx, spec, cluster));
    cluster.settle();
    const entries = Object.entries({ max: '10', 'down-window': '1m', ...options });
    const labels = Object.fromEntries(entries.map(([key, value]) => [`skep.autoscale.${key}`, value]));
    const domain = 'requests' in options ? { 'skep.domain': 'app.test' } : {};
    cluster.run((tx) => tx.patch('service', id, { spec: { ...spec, labels: { ...labels, ...domain } } }));
  }

  get service(): Service {
    return this.cluster.view.byName('service', 'web')!;
  }

  #report(nodeId: string): ReportTime {
    return { atMs: this.cluster.nowMs - (this.reportAgesMs.get(nodeId) ?? 0), everyMs: 10_000 };
  }

  readonly #samples: AutoscaleSamples = {
    node: (nodeId) => this.#report(nodeId),
    task: (_nodeId, _taskId, metric) => this.usage[metric],
    requests: (nodeId) => ({ ...this.#report(nodeId), rate: this.usage.requests }),
  };

  /** Runs the autoscaler for some seconds. It does not start or stop tasks. */
  run(seconds: number, tickMs = TICK_MS): string[] {
    const { cluster } = this;
    for (let passedMs = 0; passedMs < seconds * 1000; passedMs += tickMs) {
      cluster.nowMs += tickMs;
      this.#monotonicMs += tickMs;
      const { service, history } = this;
      const times = { nowMs: cluster.nowMs, monotonicMs: this.#monotonicMs };
      const result = evaluateAutoscale({
        tx: cluster.view,
        service,
        samples: this.#samples,
        history,
        ...times,
      })!;
      const { decision } = result;
      [this.history, this.status] = [result.history, result.status];
      if (decision !== undefined) {
        cluster.run((tx) => applyAutoscale(tx, service, decision));
        this.decisions.push(`${String(decision.from)}>${String(decision.to)}`);
      }
    }
    return this.decisions;
  }
}

function under(cpu: number, replicas = 4, options: Record<string, string> = {}): Fixture {
  const fixture = new Fixture(replicas, { cpu: '1', ...options });
  fixture.usage.cpu = cpu;
  return fixture;
}

describe('the recommendation', () => {
  test.each([
    [1.1, [], 'stable'],
    [0.9, [], 'stable'],
    [1.2, ['4>5'], 'measuring'],
    [1.5, ['4>6'], 'measuring'],
    [0.5, ['4>2'], 'measuring'],
    [0, ['4>1'], 'measuring'],
  ])('for 4 tasks at %d of the target is %j', (cpu, decisions, state) => {
    const fixture = under(cpu);
    expect([fixture.run(300), fixture.status.state]).toEqual([decisions, state]);
  });

  test('does not fall while a task is not ready', () => {
    const fixture = under(0.1);
    const [task] = fixture.cluster.tasksBySlot('web').values();
    fixture.cluster.run((tx) => tx.setTaskStatus(task!.id, { ...task!.status, readiness: 'failing' }));
    expect(fixture.run(300)).toEqual([]);
    fixture.usage.cpu = 1.5;
    expect(fixture.run(300)).toEqual(['4>6']);
  });

  test('grows in limited steps up to the maximum', () => {
    const fixture = under(50, 1);
    expect(fixture.run(300)).toEqual(['1>5', '5>10']);
    expect(fixture.status).toMatchObject({ state: 'atMaximum', recommended: 50 });
  });

  test('stops at the quota of the project, and continues when it is raised', () => {
    const fixture = under(50, 1);
    fixture.cluster.run((tx) =>
      tx.create('project', { id: 'default', name: 'default', quota: { tasks: 3 } }),
    );
    expect([fixture.run(300), fixture.status.state]).toEqual([['1>3'], 'atQuota']);
    fixture.cluster.run((tx) => tx.patch('project', 'default', { quota: { tasks: 4 } }));
    expect(fixture.run(300).at(-1)).toBe('3>4');
  });

  test('is the highest of all metrics, and the decision names that metric', () => {
    const fixture = under(0.1, 4, { memory: '1m' });
    fixture.usage.memory = 1.5 * 2 ** 20;
    fixture.run(60);
    const numbers = { from: 4, to: 6, metric: 'memory', observed: 1.5 * 2 ** 20, target: 2 ** 20 };
    expect(fixture.service.lastAutoscale).toMatchObject(numbers);
  });

  test('sums the requests of all proxies', () => {
    const fixture = new Fixture(2, { requests: '10' });
    fixture.usage.requests = 25;
    expect(fixture.run(60)).toEqual(['2>5']);
    expect(fixture.service.lastAutoscale).toMatchObject({ metric: 'requests', observed: 25, target: 10 });
  });

  test('sets aside the usage of tasks that have just started', () => {
    const fixture = under(1, 2, { 'up-window': '0s' });
    fixture.run(30);
    fixture.cluster.nowMs = fixture.cluster.view.list('task')[0]!.startedAtMs!;
    fixture.usage.cpu = 9;
    expect(fixture.run(115)).toEqual([]);
    expect(fixture.run(5)).toEqual(['2>6']);
  });

  test('ignores samples from before the last decision', () => {
    const fixture = under(0.5, 4, { 'down-window': '0s' });
    fixture.run(15);
    fixture.cluster.settle();
    expect(fixture.run(10)).toEqual(['4>2']);
  });

  test('moves a count that is outside the range, without metrics', () => {
    expect(under(1, 2, { min: '3' }).run(5)).toEqual(['2>3']);
  });
});

describe('the windows', () => {
  test('ignore a short peak and a short dip', () => {
    const fixture = under(1);
    for (const [cpu, seconds] of [
      [1, 30],
      [3, 25],
      [0.1, 55],
      [1, 5],
      [0.1, 55],
    ] as const) {
      fixture.usage.cpu = cpu;
      expect(fixture.run(seconds)).toEqual([]);
    }
    expect(fixture.status).toMatchObject({ state: 'scalingDown', waitMs: 5000, recommended: 1 });
  });

  test('scale down to the highest recent recommendation', () => {
    const fixture = under(0.75);
    fixture.run(40);
    fixture.usage.cpu = 0.1;
    expect(fixture.run(40)).toEqual(['4>3']);
  });

  test.each<[string, (fixture: Fixture) => unknown]>([
    ['a failover', (fixture) => (fixture.history = undefined)],
    ['a stall of the leader', (fixture) => fixture.run(60, 60_000)],
    [
      'a manual scale',
      ({ cluster }) => {
        cluster.run((tx) => scaleService(tx, { service: 'web', replicas: 3 }));
        cluster.settle();
      },
    ],
  ])('restart after %s', (_name, interrupt) => {
    const fixture = under(0);
    fixture.run(60);
    interrupt(fixture);
    expect(fixture.run(55)).toEqual([]);
    expect(fixture.run(20)).toHaveLength(1);
  });
});

describe('missing metrics', () => {
  test.each([
    ['stale', 21_000],
    ['from the future', -60_000],
  ])('never scale down if a report is %s', (_name, ageMs) => {
    const fixture = under(0);
    fixture.reportAgesMs.set('b', ageMs);
    expect(fixture.run(600)).toEqual([]);
    expect(fixture.status).toMatchObject({
      state: 'metricsMissing',
      silentNodes: ['host-b'],
      metrics: [{ observed: 0, isComplete: false }],
    });
    fixture.reportAgesMs.clear();
    expect(fixture.run(55)).toEqual([]);
    expect(fixture.run(5)).toEqual(['4>1']);
  });

  test('scale up only as far as the known usage requires', () => {
    const fixture = under(3);
    fixture.reportAgesMs.set('b', 60_000);
    expect(fixture.run(300)).toEqual(['4>6']);
  });

  test('of a proxy never scale down, until its node is down and drained', () => {
    const fixture = new Fixture(1, { requests: '10', cpu: '1' });
    const { cluster } = fixture;
    fixture.usage.cpu = 0;
    const idle = cluster.view.list('task')[0]!.nodeId === 'a' ? 'b' : 'a';
    fixture.reportAgesMs.set(idle, 60_000);
    cluster.run((tx) => tx.patch('node', idle, { status: { state: 'down', addr: '' } }));
    fixture.run(60);
    expect(fixture.status).toMatchObject({
      state: 'metricsMissing',
      recommended: 1,
      silentNodes: [`host-${idle}`],
    });
    cluster.run((tx) => tx.patch('node', idle, { spec: { role: 'worker', availability: 'drain' } }));
    fixture.run(5);
    expect(fixture.status).toMatchObject({ state: 'atMinimum', recommended: 0 });
  });
});

test('pending tasks stop a scale-up, and are removed when the load falls', () => {
  const fixture = new Fixture(4, { cpu: '1' }, { placement: { maxReplicasPerNode: 1 } });
  fixture.usage.cpu = 4;
  expect([fixture.run(300), fixture.status.state]).toEqual([[], 'pending']);
  fixture.usage.cpu = 1;
  expect(fixture.run(60)).toEqual(['4>2']);
});

test('scales the last good revision while an update cannot start', () => {
  const fixture = under(3);
  const { cluster, service } = fixture;
  const task = { ...service.spec.task, placement: { constraints: ['node.id==gone'] } };
  cluster.run((tx) => updateService(tx, { service: 'web', spec: { ...service.spec, task } }));
  expect([fixture.run(300), fixture.service.updateStatus?.state]).toEqual([['4>8', '8>10'], 'updating']);
});

test('waits for an update whose tasks serve, and is paused at 0 replicas', () => {
  const fixture = under(3);
  const { cluster, service } = fixture;
  const spec = { ...service.spec, task: { container: { image: 'b' } } };
  cluster.run((tx) => updateService(tx, { service: 'web', spec }));
  const [task] = cluster.view.tasksByService(service.id);
  cluster.run((tx) =>
    tx.patch('task', task!.id, { spec: spec.task, specVersion: fixture.service.specVersion }),
  );
  expect([fixture.run(300), fixture.status.state]).toEqual([[], 'updating']);
  cluster.run((tx) => scaleService(tx, { service: 'web', replicas: 0 }));
  cluster.settle();
  fixture.run(300);
  expect([replicasIn(fixture.service.spec), fixture.status.state]).toEqual([0, 'paused']);
});
