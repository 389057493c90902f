import type { ServiceSpec, UpdateConfig } from '@skep/model';
import { updateNode } from '@skep/orchestrator/admin/nodes/node';
import { pauseRollout, resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import {
  createService,
  rollbackService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { serviceSummary } from '../../consensus/state/service-summary.ts';
import { setUp } from './testing/cluster-helpers.ts';
import { aSpec, MiniCluster } from './testing/mini-cluster.ts';

const SECOND = 1e9;

function deploy(cluster: MiniCluster, spec: ServiceSpec): string {
  return cluster.run((tx) => createService(tx, spec, cluster)).id;
}

function update(cluster: MiniCluster, id: string, image: string, config: UpdateConfig = {}): void {
  cluster.run((tx) => {
    const { spec } = tx.get('service', id)!;
    const task = { ...spec.task, container: { ...spec.task.container, image } };
    return updateService(tx, { service: id, spec: { ...spec, task, update: config } });
  });
}

/** Tracks the highest number of concurrently running tasks in any slot. */
function watchCopies(cluster: MiniCluster, id: string): () => number {
  let most = 0;
  cluster.check = () => {
    const bySlot = new Map<number, number>();
    for (const { slot, status } of cluster.store.view().tasksByService(id)) {
      bySlot.set(slot, (bySlot.get(slot) ?? 0) + (status.state === 'running' ? 1 : 0));
    }
    most = Math.max(most, ...bySlot.values());
  };
  return () => most;
}

const service = (cluster: MiniCluster, id: string) => cluster.store.view().get('service', id);
const image = (cluster: MiniCluster, id: string): string[] =>
  cluster.running(id).map((task) => task.spec.container.image);

describe('rolling updates', () => {
  test.each([
    ['one by one', {}, 5, 6],
    ['two by two', { parallelism: 2 }, 4, 6],
    ['all at once', { parallelism: 0 }, 0, 6],
    // As in Docker Swarm, the next new task does not wait for the previous old one to stop.
    ['start-first', { order: 'start-first' }, 6, 8],
  ] as const)(
    "%s keep the number of running tasks within the policy's bounds",
    (_name, config, floor, ceiling) => {
      const cluster = setUp();
      const id = deploy(cluster, aSpec('web', 6));
      cluster.until(() => cluster.running(id).length === 6);
      let fewest = 6;
      let most = 6;
      cluster.check = () => {
        const count = cluster.store
          .view()
          .tasksByService(id)
          .filter((task) => task.status.state === 'running').length;
        fewest = Math.min(fewest, count);
        most = Math.max(most, count);
      };
      update(cluster, id, 'good:2', config);
      expect(service(cluster, id)?.updateStatus?.state).toBe('updating');
      cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
      expect(image(cluster, id)).toEqual(Array.from({ length: 6 }, () => 'good:2'));
      expect(fewest).toBe(floor);
      expect(most).toBe(ceiling);
    },
  );

  test.each([
    ['before it ran', 'assigned', 'ready'],
    // It was already starting, so it runs briefly without serving traffic.
    ['while it started', 'ready', 'running'],
  ])('a new task that lost its node %s still counts toward its batch', (_when, state, desiredState) => {
    // There is one more node than tasks, so the first new task is alone on its node.
    const cluster = setUp(7);
    const id = deploy(cluster, aSpec('web', 6));
    cluster.until(() => cluster.running(id).length === 6);
    // Starting is slower than stopping, so the first new task ends before the second one runs.
    cluster.stepMs = 500;
    update(cluster, id, 'good:2');
    const created = () => cluster.tasks(id).filter(({ spec }) => spec.container.image === 'good:2');
    cluster.until(() =>
      created().some((task) => task.status.state === state && task.desiredState === desiredState),
    );
    const [first] = created();
    cluster.patchNode(first?.nodeId ?? '', { availability: 'drain' });
    cluster.pass(800);
    expect(created().map(({ slot, nodeId }) => [slot, nodeId === first?.nodeId])).toEqual([
      [first?.slot, false],
    ]);
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
  });

  test('waits for the delay between batches, and for the monitor period at the end', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 4));
    cluster.until(() => cluster.running(id).length === 4);
    update(cluster, id, 'good:2', { parallelism: 2, delayNs: 10 * SECOND, monitorNs: 3 * SECOND });
    cluster.pass(9000);
    expect(image(cluster, id).sort()).toEqual(['good:1', 'good:1', 'good:2', 'good:2']);
    cluster.pass(3000);
    expect(image(cluster, id).sort()).toEqual(['good:2', 'good:2', 'good:2', 'good:2']);
    expect(service(cluster, id)?.updateStatus?.state).toBe('updating');
    cluster.pass(3000);
    expect(service(cluster, id)?.updateStatus?.state).toBe('completed');
  });

  test('a failing image pauses the update after the first task', () => {
    const cluster = setUp();
    cluster.images.set('bad', { endsAs: 'failed' });
    const id = deploy(cluster, aSpec('web', 4));
    cluster.until(() => cluster.running(id).length === 4);
    update(cluster, id, 'bad');
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'paused');
    expect(service(cluster, id)?.updateStatus?.message).toMatch(
      /^update paused due to failure or early termination of task [a-z0-9]{25}$/,
    );
    cluster.pass(60_000);
    expect(image(cluster, id).filter((name) => name === 'good:1')).toHaveLength(4);
    update(cluster, id, 'good:2');
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
    expect(image(cluster, id)).toEqual(['good:2', 'good:2', 'good:2', 'good:2']);
  });

  test('rolls back a failing image if the failure action is rollback', () => {
    const cluster = setUp();
    cluster.images.set('bad', { endsAs: 'rejected' });
    const id = deploy(cluster, aSpec('web', 4));
    cluster.until(() => cluster.running(id).length === 4);
    update(cluster, id, 'bad', { failureAction: 'rollback', parallelism: 2 });
    const failedVersion = service(cluster, id)?.specVersion;
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'rollback_completed');
    expect(service(cluster, id)?.previousSpecVersion).toBe(failedVersion);
    expect(image(cluster, id)).toEqual(['good:1', 'good:1', 'good:1', 'good:1']);
    expect(service(cluster, id)?.spec.task.container.image).toBe('good:1');
    expect(service(cluster, id)?.previousSpec).toBeUndefined();
  });

  test('a manual rollback of a paused start-first update is reported as one, and no slot goes down', () => {
    const cluster = setUp();
    cluster.images.set('bad', { endsAs: 'rejected' });
    const id = deploy(cluster, aSpec('web', 4));
    cluster.until(() => cluster.running(id).length === 4);
    const events: string[] = [];
    cluster.store.onApplied(({ history }) => {
      const records = history.flatMap(({ record }) => (record.type === 'event' ? record : []));
      const rollouts = records.filter(({ action }) => action.startsWith('rollout.'));
      events.push(...rollouts.map(({ action, attributes }) => `${action} ${attributes?.['rollback'] ?? ''}`));
    });
    const summary = () => serviceSummary(cluster.store.view(), service(cluster, id)!, cluster.nowMs);
    cluster.check = () => expect(summary().healthy).toBe(4);
    update(cluster, id, 'bad', { order: 'start-first' });
    cluster.pass(60_000);
    expect(summary().state.label).toBe('service.paused');
    cluster.run((tx) => rollbackService(tx, { service: id }));
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'rollback_completed');
    expect(summary().state.label).toBe('service.healthy');
    expect(events).toEqual(['rollout.paused ', 'rollout.completed true']);
  });

  test.each([
    ['good', 'completed', 'service.healthy', /^rollback completed$/],
    ['bad', 'paused', 'service.rollbackPaused', /^rollback paused due to failure/],
  ])(
    'a rollback to a %s revision has the states of an update, and is reported as a rollback',
    (name, state, label, message) => {
      const cluster = setUp();
      cluster.images.set('bad', { endsAs: 'rejected' });
      const id = deploy(cluster, aSpec('web', 2));
      cluster.until(() => cluster.running(id).length === 2);
      const marks: unknown[] = [];
      cluster.store.onApplied(({ history }) => {
        const records = history.flatMap(({ record }) => (record.type === 'event' ? record : []));
        const rollouts = records.filter(({ action }) => action.startsWith('rollout.'));
        marks.push(...rollouts.map(({ attributes }) => attributes?.['rollback']));
      });
      const labelNow = () =>
        serviceSummary(cluster.store.view(), service(cluster, id)!, cluster.nowMs).state.label;
      const spec = withImage(service(cluster, id)!.spec, name);
      cluster.run((tx) => updateService(tx, { service: id, spec, origin: 'rollback' }));
      expect(labelNow()).toBe('service.rollingBack');
      cluster.until(() => service(cluster, id)?.updateStatus?.state === state);
      expect(service(cluster, id)?.updateStatus?.message).toMatch(message);
      expect(labelNow()).toBe(label);
      update(cluster, id, 'next');
      cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
      expect(marks).toEqual(['true', undefined]);
    },
  );

  test('start-first with a failing image keeps the old tasks', () => {
    const cluster = setUp();
    cluster.images.set('bad', { endsAs: 'failed' });
    const id = deploy(cluster, aSpec('web', 3));
    cluster.until(() => cluster.running(id).length === 3);
    update(cluster, id, 'bad', { order: 'start-first', failureAction: 'rollback' });
    cluster.check = () => expect(cluster.running(id).length).toBeGreaterThanOrEqual(3);
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'rollback_completed');
    cluster.pass(60_000);
    expect(cluster.tasks(id).map(({ spec }) => spec.container.image)).toEqual(['good:1', 'good:1', 'good:1']);
  });

  test('continues until failures exceed the maximum failure ratio', () => {
    const cluster = setUp();
    cluster.images.set('bad', { endsAs: 'failed' });
    const id = deploy(cluster, aSpec('web', 4));
    cluster.until(() => cluster.running(id).length === 4);
    update(cluster, id, 'bad', { maxFailurePerMille: 500 });
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'paused');
    const failed = cluster.store
      .view()
      .tasksByService(id)
      .filter(({ status }) => status.state === 'failed');
    expect(new Set(failed.map(({ slot }) => slot)).size).toBe(3);
  });

  test('records an automatic rollback as a revision', () => {
    const cluster = setUp(1);
    cluster.images.set('bad', { endsAs: 'failed' });
    const id = deploy(cluster, aSpec('web', 2));
    cluster.until(() => cluster.running(id).length === 2);
    const before = service(cluster, id)?.spec;
    update(cluster, id, 'bad', { failureAction: 'rollback' });
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'rollback_completed');
    const versions = cluster.store
      .historyAfter(0)
      .flatMap(({ record }) => (record.type === 'serviceRevision' ? [record] : []));
    expect(versions).toMatchObject([
      {
        serviceId: id,
        revision: service(cluster, id)?.specVersion,
        spec: before,
        actor: { via: 'system' },
        message: expect.stringMatching(/^update rolled back due to failure/),
      },
    ]);
  });

  test('a manual rollback restores the previous image', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 3));
    cluster.until(() => cluster.running(id).length === 3);
    update(cluster, id, 'good:2');
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
    cluster.run((tx) => rollbackService(tx, { service: 'web' }));
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'rollback_completed');
    expect(image(cluster, id)).toEqual(['good:1', 'good:1', 'good:1']);
  });

  test('a new leader resumes an update in progress', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 6));
    cluster.until(() => cluster.running(id).length === 6);
    update(cluster, id, 'good:2');
    cluster.until(() => image(cluster, id).filter((name) => name === 'good:2').length === 3);
    cluster.loops.stop();
    cluster.pass(5000);
    expect(image(cluster, id).filter((name) => name === 'good:2').length).toBeLessThanOrEqual(4);
    cluster.loops.start();
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
    expect(image(cluster, id)).toEqual(Array.from({ length: 6 }, () => 'good:2'));
  });

  test('a manually paused update stays paused across a failover, and resumes where it stopped', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 6));
    cluster.until(() => cluster.running(id).length === 6);
    update(cluster, id, 'good:2');
    const moved = () => image(cluster, id).filter((name) => name === 'good:2').length;
    cluster.until(() => moved() === 2);
    cluster.run((tx) => pauseRollout(tx, { service: id, by: 'ada' }));
    cluster.pass(30_000);
    const stoppedAt = moved();
    expect(stoppedAt).toBeLessThanOrEqual(3);
    expect(cluster.running(id)).toHaveLength(6);
    cluster.loops.stop();
    cluster.loops.start();
    cluster.pass(30_000);
    expect(moved()).toBe(stoppedAt);
    const created = cluster.running(id).filter(({ spec }) => spec.container.image === 'good:2');
    cluster.run((tx) => resumeRollout(tx, { service: id, by: 'ada' }));
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
    expect(moved()).toBe(6);
    const ids = cluster.running(id).map((task) => task.id);
    expect(ids).toEqual(expect.arrayContaining(created.map((task) => task.id)));
  });

  test('an update that failures paused retries the failed slots when it is resumed', () => {
    const cluster = setUp();
    cluster.images.set('flaky', { endsAs: 'failed' });
    const id = deploy(cluster, aSpec('web', 3));
    cluster.until(() => cluster.running(id).length === 3);
    update(cluster, id, 'flaky');
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'paused');
    cluster.images.delete('flaky');
    cluster.run((tx) => resumeRollout(tx, { service: id, by: 'ada' }));
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
    expect(image(cluster, id)).toEqual(['flaky', 'flaky', 'flaky']);
  });

  describe('start-first', () => {
    const startFirst = { order: 'start-first', monitorNs: 5 * SECOND } as const;

    test('stops an old task after its replacement has run for the monitor period', () => {
      const cluster = setUp();
      const id = deploy(cluster, aSpec('web', 2));
      cluster.until(() => cluster.running(id).length === 2);
      update(cluster, id, 'good:2', startFirst);
      cluster.until(() => image(cluster, id).includes('good:2'));
      cluster.pass(4500);
      expect(image(cluster, id).sort()).toEqual(['good:1', 'good:1', 'good:2']);
      cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
      expect(image(cluster, id)).toEqual(['good:2', 'good:2']);
    });

    test('keeps the old tasks if a new task fails within the monitor period', () => {
      const cluster = setUp();
      cluster.images.set('bad', { endsAs: 'failed', runsMs: 3000 });
      const id = deploy(cluster, aSpec('web', 2));
      cluster.until(() => cluster.running(id).length === 2);
      const before = cluster.tasks(id).map((task) => task.id);
      update(cluster, id, 'bad', { ...startFirst, failureAction: 'rollback' });
      cluster.until(() => service(cluster, id)?.updateStatus?.state === 'rollback_completed');
      cluster.pass(60_000);
      expect(cluster.tasks(id).map((task) => task.id)).toEqual(before);
    });

    test.each(['any', 'none'] as const)(
      'completes an update that continues on failure even if all new tasks fail, with restart %s',
      (condition) => {
        const cluster = setUp();
        cluster.images.set('bad', { endsAs: 'failed' });
        const task = { container: { image: 'good:1' }, restart: { condition } };
        const id = deploy(cluster, aSpec('web', 3, { task }));
        cluster.until(() => cluster.running(id).length === 3);
        update(cluster, id, 'bad', { ...startFirst, failureAction: 'continue' });
        const created = new Set<string>();
        cluster.check = () => {
          for (const { id: taskId, spec } of cluster.store.view().tasksByService(id)) {
            if (spec.container.image === 'bad') {
              created.add(taskId);
            }
          }
        };
        cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
        expect(service(cluster, id)?.updateStatus?.message).toBe(
          'update completed; new tasks failed in 3 of 3 slots',
        );
        cluster.pass(60_000);
        expect(image(cluster, id)).toEqual(['good:1', 'good:1', 'good:1']);
        // Restarts wait for 5 s each.
        expect(created.size).toBeLessThanOrEqual(condition === 'none' ? 3 : 45);
      },
    );

    test('does not block new tasks on the limit of replicas per node', () => {
      const cluster = setUp(2);
      const placement = { maxReplicasPerNode: 1 };
      const task = { container: { image: 'good:1' }, placement };
      const all = deploy(cluster, aSpec('all', 0, { task, mode: { type: 'global' } }));
      const two = deploy(cluster, aSpec('two', 2, { task }));
      for (const id of [all, two]) {
        cluster.until(() => cluster.running(id).length === 2);
        update(cluster, id, 'good:2', startFirst);
        cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
        expect(new Set(cluster.tasks(id).map(({ nodeId }) => nodeId)).size).toBe(2);
      }
    });

    test('does not block on that limit when the old tasks were also pending', () => {
      const cluster = new MiniCluster();
      ['n1', 'n2'].forEach((id) => cluster.addNode(id, { availability: 'pause' }));
      const task = { container: { image: 'good:1' }, placement: { maxReplicasPerNode: 1 } };
      const id = deploy(cluster, aSpec('web', 2, { task }));
      cluster.pass(1000);
      update(cluster, id, 'good:2', startFirst);
      cluster.pass(1000);
      ['n1', 'n2'].forEach((node) => cluster.patchNode(node, { availability: 'active' }));
      cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
      expect(image(cluster, id)).toEqual(['good:2', 'good:2']);
    });

    test('overlapping updates never run more than two tasks in a slot', () => {
      const cluster = setUp();
      const id = deploy(cluster, aSpec('web', 3));
      cluster.until(() => cluster.running(id).length === 3);
      const most = watchCopies(cluster, id);
      for (const version of ['good:2', 'good:3', 'good:4']) {
        update(cluster, id, version, { ...startFirst, parallelism: 0 });
        cluster.until(() => image(cluster, id).includes(version));
      }
      cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
      expect(image(cluster, id)).toEqual(['good:4', 'good:4', 'good:4']);
      expect(most()).toBe(2);
    });

    test('does not start a third task in a slot until the second one, on a drained node, has ended', () => {
      const cluster = setUp();
      const id = deploy(cluster, aSpec('web', 1));
      cluster.until(() => cluster.running(id).length === 1);
      const most = watchCopies(cluster, id);
      update(cluster, id, 'good:2', startFirst);
      cluster.until(() => cluster.running(id).length === 2);
      const second = cluster.running(id).find(({ spec }) => spec.container.image === 'good:2');
      cluster.run((tx) => {
        const node = tx.get('node', second?.nodeId ?? '')!;
        updateNode(tx, { node: node.id, spec: { ...node.spec, availability: 'drain' } });
        const { spec } = tx.get('service', id)!;
        const task = { ...spec.task, container: { image: 'good:3' } };
        updateService(tx, { service: id, spec: { ...spec, task } });
      });
      cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
      expect(image(cluster, id)).toEqual(['good:3']);
      expect(most()).toBe(2);
    });
  });

  test('removes a surplus task from a slot', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 2));
    cluster.until(() => cluster.running(id).length === 2);
    const [first] = cluster.tasks(id);
    cluster.run((tx) => {
      const {
        id: _id,
        version: _version,
        createdAtMs: _c,
        updatedAtMs: _u,
        startedAtMs: _s,
        ...copy
      } = first!;
      tx.create('task', {
        ...copy,
        id: cluster.newId(),
        specVersion: 0,
        status: { ...copy.status, state: 'assigned' },
      });
    });
    cluster.until(() => cluster.running(id).length === 2 && cluster.tasks(id).length === 2);
    expect(cluster.tasks(id)[0]?.id).toBe(first?.id);
  });

  test('applies a lower limit of replicas per node to the tasks that can move', () => {
    const cluster = setUp(1);
    const task = { container: { image: 'good:1' } };
    const id = deploy(cluster, aSpec('web', 3, { task }));
    cluster.until(() => cluster.running(id).length === 3);
    cluster.addNode('n2');
    const placement = { maxReplicasPerNode: 1 };
    cluster.run((tx) =>
      updateService(tx, { service: id, spec: aSpec('web', 3, { task: { ...task, placement } }) }),
    );
    cluster.pass(10_000);
    expect(
      cluster
        .running(id)
        .map(({ nodeId }) => nodeId)
        .sort(),
    ).toEqual(['n1', 'n1', 'n2']);
    const waiting = cluster.tasks(id).find(({ status }) => status.state === 'pending');
    expect(waiting?.status.reason).toEqual({ code: 'sched.maxreplicas', params: { n: '1' } });
  });

  test('updates the running tasks even if additional replicas cannot be scheduled', () => {
    const cluster = setUp(2);
    const task = { container: { image: 'good:1' }, resources: { reservations: { nanoCpus: 3e9 } } };
    const id = deploy(cluster, aSpec('web', 2, { task }));
    cluster.until(() => cluster.running(id).length === 2);
    cluster.run((tx) =>
      updateService(tx, {
        service: id,
        spec: aSpec('web', 3, { task: { ...task, container: { image: 'good:2' } } }),
      }),
    );
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
    expect(image(cluster, id)).toEqual(['good:2', 'good:2']);
    expect(cluster.tasks(id)).toHaveLength(3);
  });
});
