import { STACK_LABEL } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService } from '../services/service.ts';
import { startStackRestore } from './start-restore.ts';

test('the stack of a project is restored only in a cluster that has the project', () => {
  const stack = 'staging--shop';
  const project = { id: 'staging', name: 'staging' };
  const [old, cluster] = [new TestStore(), new TestStore()];
  old.run((tx) => {
    tx.create('project', project);
    createService(tx, aSpec(`${stack}_web`, { labels: { [STACK_LABEL]: stack } }), old);
  });
  const actor = { name: 'user:ada', from: '', via: 'cli' } as const;
  const request = { stack, backup: 'b', saved: old.view, copies: [], actor, isSelected: false };
  const restore = (as?: string) => cluster.run((tx) => startStackRestore(tx, { ...request, as }, cluster));
  expect(restore).toThrow('run "swarm project create staging" first');
  expect(() => restore('copy')).toThrow('run "swarm project create staging" first');
  cluster.run((tx) => tx.create('project', project));
  expect(restore().restore.stack).toBe(stack);
});
