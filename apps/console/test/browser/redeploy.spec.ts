import type { Page } from '@playwright/test';

import type { BuildView, StackGitView } from '@skep/contract';

import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'empty' });

test.beforeEach(async ({ context, manager, faults }) => {
  expect(faults).toEqual([]);
  await signIn(context, manager);
});

test('manages the image watch and the webhook of a service', async ({ page, manager }) => {
  const body = { name: 'shop', labels: { team: 'a' }, task: { container: { image: 'nginx:1.30' } } };
  await manager.admin.call('createService', { body: { ...body, mode: { type: 'replicated', replicas: 1 } } });
  await openLive(page, '/service?name=shop&tab=config');
  await page.getByRole('button', { name: 'Turn on…' }).click();
  await page.getByLabel('Check interval').fill('2h');
  await page.keyboard.press('Enter');
  await expect(page.getByText('Checks the tag every 2 h')).toBeVisible();
  await page.getByRole('button', { name: 'Turn off' }).click();
  await expect.poll(() => manager.world.service('shop')?.spec.labels).toEqual({ team: 'a' });

  const secret = page.getByRole('group', { name: 'Webhook secret' });
  await page.getByRole('button', { name: 'Create webhook' }).click();
  await expect(secret).toHaveText(/^[\w-]{20,}$/);
  await page.getByRole('button', { name: 'Hide secret' }).click();
  await expect(secret).toBeHidden();
  await expect(page.getByRole('group', { name: 'Webhook URL' })).toContainText('/services/shop/redeploy');
  await page.getByRole('button', { name: 'Remove webhook' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
  await expect(page.getByRole('button', { name: 'Create webhook' })).toBeVisible();
  expect(manager.world.service('shop')?.webhookId).toBeUndefined();
});

/** Replaces the responses about a sync whose build runs until it is cancelled. The fake manager has no builder. */
async function stubBuildingSync(page: Page): Promise<void> {
  const commit = { id: 'a'.repeat(40), subject: 'Add the shop' };
  const times = { setBy: 'user:ada', setAtMs: 1, deployedAtMs: 1 };
  const source = {
    address: 'https://git.test/shop.git',
    paths: ['compose.yaml'],
    variables: [],
    prune: true,
  };
  const git: StackGitView = { ...source, ...times, commit, isReplaced: false, build: {} };
  const origin = { id: 'b1', kind: 'build', requestedBy: 'user:ada', nodeId: 'n1', node: 'builder' } as const;
  let build: BuildView = { ...origin, state: 'running', tags: ['shop-web'], startedAtMs: 1, images: [] };
  let isStarted = false;
  const stub = (path: string, respond: () => { status?: number; json?: object; body?: string }) =>
    page.route(
      ({ pathname }) => pathname === `/api/v1/${path}`,
      (route) => route.fulfill(respond()),
    );
  await stub('stacks/shop/git', () => ({ json: { git } }));
  await stub('stacks/shop/git/sync', () => {
    isStarted = true;
    return { status: 503, json: { code: 'unavailable', details: { syncId: 's1' } } };
  });
  await stub('stacks/shop/git/sync/s1', () => {
    const error =
      build.state === 'running' ? undefined : { code: 'cancelled', message: 'ada cancelled the build' };
    return { json: { id: 's1', commit, builds: ['b1'], error } };
  });
  await stub('builds', () => ({ json: { items: isStarted ? [build] : [], rev: 1, missing: [] } }));
  await stub('builds/b1/log', () => ({ body: '{"type":"output","text":"Step 1/2\\n"}\n' }));
  await stub('builds/b1/cancel', () => {
    build = { ...build, state: 'cancelled', finishedAtMs: 2 };
    return { json: build };
  });
}

test('follows a sync that builds, shows its log, and cancels it', async ({ page, manager }) => {
  const source = 'services:\n  web:\n    image: nginx:1.30\n';
  await manager.admin.call('deployStack', { params: { stack: 'shop' }, body: { source } });
  await stubBuildingSync(page);
  await openLive(page, '/stack?name=shop&tab=git');
  await expect(page.getByText('No builds yet')).toBeVisible();
  await page.getByRole('button', { name: 'Sync now' }).click();
  await expect(page.getByText('Building commit aaaaaaaaaa: Add the shop')).toBeVisible();
  await expect(page.getByRole('group', { name: 'Build log' })).toHaveText('Step 1/2');
  // The stubbed log ends without its last event.
  await expect(page.getByText('Reconnecting…')).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Cancel build' }).click();
  await expect(page.getByRole('alert').filter({ hasText: 'ada cancelled the build' })).toBeVisible();
  await expect(page.getByRole('button', { name: 'Cancelled shop-web' })).toBeVisible();
});

test('does not report that there are no builds while a node is down', async ({ page, manager }) => {
  const source = 'services:\n  web:\n    image: nginx:1.30\n';
  await manager.admin.call('deployStack', { params: { stack: 'shop' }, body: { source } });
  await stubBuildingSync(page);
  const missing = [{ nodeId: 'n1', node: 'builder', code: 'down', reason: 'node builder is down' }];
  await page.route('**/api/v1/builds?*', (route) => route.fulfill({ json: { items: [], rev: 1, missing } }));
  await openLive(page, '/stack?name=shop&tab=git');
  await expect(page.getByText('Could not query 1 node')).toBeVisible();
  await expect(page.getByText('No builds yet')).toBeHidden();
});
