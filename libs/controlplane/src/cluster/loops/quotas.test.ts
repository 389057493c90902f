import { type ProjectQuota, type ServiceSpec } from '@skep/model';
import { quotaStatusOf } from '@skep/orchestrator/admin/projects/quota';
import { createService, restartService, scaleService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { MiniCluster } from './testing/mini-cluster.ts';

const GLOBAL = { type: 'global' } as const;
const POOL = { nodeConstraints: ['node.labels.pool==team'] };

class Team extends MiniCluster {
  constructor(quota: ProjectQuota) {
    super();
    this.addNode('a', { labels: { pool: 'team' } });
    this.addNode('b');
    this.run((tx) => tx.create('project', { id: 'team', name: 'team', quota }));
  }

  setQuota(quota: ProjectQuota): void {
    this.run((tx) => tx.patch('project', 'team', { quota }));
    this.pass(30_000);
  }

  create(name: string, mode: ServiceSpec['mode'] = { type: 'replicated', replicas: 2 }): void {
    this.run((tx) => createService(tx, { name, mode, task: { container: { image: 'app' } } }, this));
    this.pass(30_000);
  }

  restart(service: string): string | undefined {
    this.run((tx) => restartService(tx, { service }));
    this.pass(60_000);
    return this.view.byName('service', service)?.updateStatus?.state;
  }

  nodesOf(name: string): string {
    const tasks = this.running(this.view.byName('service', name)?.id ?? '');
    return tasks
      .map(({ nodeId }) => nodeId)
      .sort()
      .join('');
  }
}

test('tasks run only on the nodes of their project', () => {
  const team = new Team(POOL);
  team.create('team--web');
  team.create('team--agent', GLOBAL);
  team.create('other');
  expect(['team--web', 'team--agent', 'other'].map((name) => team.nodesOf(name))).toEqual(['aa', 'a', 'ab']);
});

test('a task without an allowed node has a reason, and starts when the quota changes', () => {
  const team = new Team({ nodeConstraints: ['node.labels.pool==gpu'] });
  team.create('team--web');
  expect(team.view.list('task')[0]?.status.reason).toEqual({
    code: 'sched.project',
    params: { project: 'team', constraint: 'node.labels.pool==gpu' },
  });
  team.setQuota(POOL);
  expect(team.nodesOf('team--web')).toBe('aa');
});

test('new node constraints stop nothing, and a restart moves only the tasks that can move', () => {
  const team = new Team({});
  team.create('team--web');
  team.create('team--agent', GLOBAL);
  team.setQuota(POOL);
  expect(team.nodesOf('team--web')).toBe('ab');
  expect(quotaStatusOf(team.view, 'team').violations).toHaveLength(2);
  expect([team.restart('team--web'), team.restart('team--agent')]).toEqual(['completed', 'completed']);
  expect([team.nodesOf('team--web'), team.nodesOf('team--agent')]).toEqual(['aa', 'ab']);
});

test('a global service gets a new node only within the quota, and can still be updated', () => {
  const team = new Team({ tasks: 5 });
  team.create('team--web');
  team.create('team--agent', GLOBAL);
  team.addNode('c');
  team.addNode('d');
  team.pass(30_000);
  expect(team.nodesOf('team--agent')).toBe('abc');
  expect(quotaStatusOf(team.view, 'team').held).toEqual([
    { service: 'team--agent', title: 'tasks', nodes: 'd' },
  ]);
  expect(team.restart('team--agent')).toBe('completed');
  team.run((tx) => scaleService(tx, { service: 'team--web', replicas: 1 }));
  team.pass(30_000);
  expect(team.nodesOf('team--agent')).toBe('abcd');
});

test('a project over its quota fails over', () => {
  const team = new Team({});
  team.create('team--web');
  team.setQuota({ tasks: 0 });
  team.killNode('b');
  team.pass(120_000);
  expect(team.nodesOf('team--web')).toContain('aa');
});
