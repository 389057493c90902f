import { START_AFTER_LABEL } from '@skep/model';
import { createService, removeService, updateService } from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { MiniCluster, aSpec } from './testing/mini-cluster.ts';

function setUp(): MiniCluster {
  const cluster = new MiniCluster();
  cluster.addNode('n1');
  cluster.addNode('n2');
  return cluster;
}

const after = (waits: string) => ({ labels: { [START_AFTER_LABEL]: waits } });

function deploy(cluster: MiniCluster, name: string, more: object = {}): string {
  return cluster.run((tx) => createService(tx, { ...aSpec(name, 2), ...more }, cluster)).id;
}

function change(cluster: MiniCluster, id: string, image: string): void {
  cluster.run((tx) => {
    const { spec } = tx.get('service', id)!;
    const task = { ...spec.task, container: { ...spec.task.container, image } };
    return updateService(tx, { service: id, spec: { ...spec, task } });
  });
}

const imagesOf = (cluster: MiniCluster, id: string): string[] =>
  cluster.running(id).map((task) => task.spec.container.image);

describe('a service with a start dependency', () => {
  test('is prepared, reports why it waits, and starts when the dependency is healthy', () => {
    const cluster = setUp();
    cluster.images.set('bad', { endsAs: 'failed' });
    const web = deploy(cluster, 'web', after('db:healthy'));
    const db = deploy(cluster, 'db', { task: { container: { image: 'bad' } } });
    const explained = () =>
      cluster.tasks(web).filter(({ status }) => status.state === 'ready' && status.reason);
    cluster.until(() => explained().length === 2);
    expect(cluster.tasks(web).map(({ desiredState, status }) => [desiredState, status.reason])).toEqual(
      Array.from({ length: 2 }, () => ['ready', { code: 'sched.after', params: { service: 'db' } }]),
    );
    change(cluster, db, 'good');
    cluster.until(() => cluster.running(db).length > 0);
    expect(cluster.running(web)).toEqual([]);
    cluster.until(() => cluster.running(web).length === 2);
    expect(cluster.running(web).map(({ status }) => status.reason)).toEqual([undefined, undefined]);
  });

  test('starts immediately if the dependency does not exist', () => {
    const cluster = setUp();
    const web = deploy(cluster, 'web', after('nobody:started'));
    cluster.until(() => cluster.running(web).length === 2);
  });

  test('keeps running when the dependency is removed, and updates only after it has started again', () => {
    const cluster = setUp();
    const db = deploy(cluster, 'db');
    const web = deploy(cluster, 'web', after('db:started'));
    cluster.until(() => cluster.running(web).length === 2);
    cluster.run((tx) => removeService(tx, 'db'));
    cluster.until(() => cluster.running(db).length === 0);
    expect(cluster.running(web)).toHaveLength(2);

    const next = deploy(cluster, 'db', { mode: { type: 'replicated', replicas: 1 } });
    change(cluster, web, 'web:2');
    cluster.until(() => cluster.running(next).length === 1);
    expect(imagesOf(cluster, web)).not.toContain('web:2');
    cluster.until(() => imagesOf(cluster, web).every((image) => image === 'web:2'));
  });

  test('waits for a job until it has completed', () => {
    const cluster = setUp();
    cluster.images.set('once', { endsAs: 'complete', runsMs: 1000 });
    const job = {
      task: { container: { image: 'once' } },
      mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 2 },
    };
    const init = deploy(cluster, 'init', job);
    const web = deploy(cluster, 'web', after('init:completed'));
    cluster.until(() => cluster.running(init).length > 0);
    expect(cluster.running(web)).toEqual([]);
    cluster.until(() => cluster.running(web).length === 2);
    const done = cluster.store
      .view()
      .tasksByService(init)
      .filter(({ status }) => status.state === 'complete');
    expect(done).toHaveLength(2);
  });
});
