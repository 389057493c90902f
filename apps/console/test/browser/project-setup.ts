import type { Page } from '@playwright/test';

import { SESSION_LEVEL, SESSION_LEVEL_LABEL } from '@skep/model';

import { PASSWORD } from '../fake-manager/password.ts';
import type { FakeManager } from '../fake-manager/server.ts';

/** Creates a project with the stack `blog`. */
export async function createProject({ admin, world }: FakeManager, name: string): Promise<void> {
  // Only nodes that can isolate a project run its tasks.
  world.changeInBatches((tx) => {
    for (const { id, description } of tx.list('node')) {
      if (description !== undefined) {
        const labels = { ...description.engine.labels, [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) };
        tx.patch('node', id, { description: { ...description, engine: { ...description.engine, labels } } });
      }
    }
  });
  await admin.call('createProject', { body: { name } });
  const source = 'services:\n  web:\n    image: nginx:1.27\n';
  await admin.call('deployStack', { params: { stack: `${name}--blog` }, body: { source } });
}

/** Creates the user `ada`, and signs the page in. */
export async function signInAsAda(
  page: Page,
  { admin }: FakeManager,
  role: 'none' | 'viewer' | 'operator',
): Promise<void> {
  await admin.call('createUser', { body: { name: 'ada', role, password: PASSWORD } });
  const data = { username: 'ada', password: PASSWORD };
  await page.request.post('/api/v1/session', {
    data,
    headers: { 'x-requested-with': 'console' },
    failOnStatusCode: true,
  });
}

export async function bindAda({ admin }: FakeManager, project: string, role: string): Promise<void> {
  await admin.call('putRoleBinding', { params: { project, kind: 'user', subject: 'ada' }, body: { role } });
}
