import { expect, test } from 'vitest';

import type { Plan } from '@skep/contract';

import { renderPlan } from './plan.ts';

test('a plan and its drift show which secret changes, but not its value', () => {
  const changes = [
    { path: 'task.container.env', before: ['DB_PASSWORD=hunter1'], after: ['DB_PASSWORD=hunter2'] },
    { path: 'task.container.args', after: ['postgres://app:hunter3@db'] },
    { path: 'labels.api.token', before: 'hunter4' },
  ];
  const impact = { tasksStarted: 0, tasksRestarted: 1, tasksStopped: 0 };
  const plan: Plan = {
    planId: 'p',
    baseRev: 1,
    actions: [{ kind: 'service', op: 'update', name: 'web', changes, drift: changes, ...impact }],
    warnings: [],
    blockers: [],
    impact,
  };
  const text = renderPlan(plan);
  expect(text).not.toContain('hunter');
  expect(text).toContain('["DB_PASSWORD=••••••••"] → ["DB_PASSWORD=•••••••• (changed)"]');
  expect(text).toContain('postgres://app:••••••••@db');
});
