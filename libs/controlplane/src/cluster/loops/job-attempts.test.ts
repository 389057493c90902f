import { START_AFTER_LABEL, type RestartPolicy, type ServiceSpec } from '@skep/model';
import { removeService, restartService } from '@skep/orchestrator/features/services/service';
import { summarise, taskFacts } from '@skep/reasons';
import { describe, expect, test } from 'vitest';

import { deploy, setUp } from './testing/cluster-helpers.ts';
import { aSpec, type ImageBehaviour } from './testing/mini-cluster.ts';

const FAILS: ImageBehaviour = { endsAs: 'failed', runsMs: 1000 };
const JOB = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;
const SERVICE = { type: 'replicated', replicas: 1 } as const;

function start(mode: ServiceSpec['mode'], restart: RestartPolicy, behaviour = FAILS) {
  const cluster = setUp(1);
  cluster.images.set('work', behaviour);
  const id = deploy(cluster, aSpec('work', 1, { mode, task: { container: { image: 'work' }, restart } }));
  const started = new Set<string>();
  cluster.check = () => cluster.running(id).forEach((task) => started.add(task.id));
  /** Returns the number of containers that have run after five more minutes. */
  const attempts = (): number => {
    cluster.pass(300_000);
    return started.size;
  };
  const state = () => {
    const { view, nowMs } = cluster;
    const tasks = view.tasksByService(id).map(taskFacts);
    return summarise(view.get('service', id)!, tasks, (nodeId) => view.get('node', nodeId), nowMs).state;
  };
  return { cluster, id, attempts, state };
}

describe.each([JOB, { type: 'global-job' } as const])('a $type that fails', (mode) => {
  test.each<[string, RestartPolicy, number]>([
    ['no policy', {}, 4],
    ['the condition on-failure', { condition: 'on-failure', delayNs: 5e9, maxAttempts: 0 }, 4],
    ['the defaults of the Docker CLI', { condition: 'any', delayNs: 5e9, maxAttempts: 0 }, 4],
    ['a window that is shorter than an attempt', { windowNs: 1e9 }, 4],
    ['a lower limit', { maxAttempts: 1 }, 2],
    ['a higher limit', { maxAttempts: 9 }, 10],
  ])('ends as failed with %s', (_, restart, count) => {
    const { attempts, state } = start(mode, restart);
    expect(attempts()).toBe(count);
    expect(state().label).toBe('service.jobFailed');
  });

  test('has all its attempts after it has waited for its image', () => {
    const { cluster, attempts, state } = start(mode, {}, { endsAs: 'rejected', reason: 'image.notfound' });
    expect(attempts()).toBe(0);
    expect(state().label).toBe('service.pullFailed');
    cluster.images.set('work', FAILS);
    expect(attempts()).toBe(4);
  });

  test('gets new attempts with a restart', () => {
    const { cluster, id, attempts } = start(mode, {});
    attempts();
    cluster.run((tx) => restartService(tx, { service: id }));
    expect(attempts()).toBe(8);
  });
});

test.each([JOB, { type: 'global-job' } as const])('a $type with the condition any succeeds once', (mode) => {
  const { attempts, state } = start(mode, { condition: 'any' }, { endsAs: 'complete', runsMs: 1000 });
  expect(attempts()).toBe(1);
  expect(state().label).toBe('service.jobDone');
});

test('the loss of a node is not an attempt', () => {
  const { cluster, id, attempts } = start(JOB, {});
  cluster.until(() => cluster.running(id).length === 1);
  cluster.addNode('n2');
  cluster.killNode('n1', 0);
  expect(attempts()).toBe(5);
});

describe('a service with the condition on-failure', () => {
  test('ends as failed if another one waits for its completion, and stays so without it', () => {
    const { cluster, attempts, state } = start(SERVICE, { condition: 'on-failure' });
    deploy(cluster, aSpec('web', 1, { labels: { [START_AFTER_LABEL]: 'work:completed' } }));
    expect(attempts()).toBe(4);
    expect(state().family).toBe('bad');
    cluster.run((tx) => removeService(tx, 'web'));
    cluster.loops.stop();
    cluster.loops.start();
    expect(attempts()).toBe(4);
  });

  test('keeps restarting otherwise, because it may be a server', () => {
    expect(start(SERVICE, { condition: 'on-failure' }).attempts()).toBeGreaterThan(40);
  });
});
