import type { Page } from '@playwright/test';

import type { FakeManager } from '../fake-manager/server.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'empty' });

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
  await deploy(manager, 'live', { web: 'web:1' });
});

interface Release {
  readonly web: string;
  readonly migrate?: string;
  readonly labels?: string;
  readonly failureAction?: string;
}

/** Deploys a site with a migration job, and waits for the result. */
async function deploy(
  { admin }: FakeManager,
  state: string,
  { web, migrate = 'brief:1', labels = '', failureAction = 'pause' }: Release,
) {
  const source = `x-skep: {failure_action: ${failureAction}}
services:
  migrate: {image: "${migrate}", restart: "no", deploy: {mode: replicated-job}}
  web:
    image: "${web}"
    depends_on: {migrate: {condition: service_completed_successfully}}
    deploy: {replicas: 2, labels: {${labels}}, update_config: {monitor: 1s}, rollback_config: {monitor: 1s}}`;
  const { deploymentId = '' } = await admin.call('deployStack', {
    params: { stack: 'site' },
    body: { source },
  });
  await expect
    .poll(() => admin.call('getDeployment', { params: { deployment: deploymentId } }))
    .toMatchObject({ state });
}

const entriesOf = (page: Page) => page.getByRole('list', { name: 'Deployments' }).locator('> li');

test('shows a failed migration with its log, and rolls the stack back', async ({ page, manager, faults }) => {
  await openLive(page, '/');
  const row = page.locator('tr[data-row]', { hasText: 'site' });
  await expect(row.getByRole('link', { name: 'Live' })).toBeVisible();
  await deploy(manager, 'failed', { web: 'web:2', migrate: 'crash:2', labels: 'skep.image.watch: 1h' });
  await row.getByRole('link', { name: 'Failed' }).click();
  const newest = entriesOf(page).first();
  await expect(newest).toContainText('site #2');
  await expect(newest.getByRole('group', { name: 'Changes' })).toContainText('web:1 → web:2');
  const migration = newest.getByRole('group', { name: 'Migration' });
  await expect(migration).toContainText(/Failed\d/);
  await expect(migration.getByRole('group', { name: 'Log of site_migrate' }).locator('pre')).not.toBeEmpty();
  expect(await axeViolations(page)).toEqual([]);
  await expect(entriesOf(page).getByRole('button', { name: 'Roll back to revision 1' })).toHaveCount(2);
  await newest.getByRole('button', { name: 'Roll back to revision 1' }).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('The image watch will be turned off.');
  await expect(dialog).toContainText('1h → not set');
  await dialog.getByRole('button', { name: /^Roll back/ }).click();
  await expect(newest).toContainText(/^Livesite #3/);
  // Revision 2 never served.
  await expect(
    entriesOf(page)
      .nth(1)
      .getByRole('button', { name: /^Roll back/ }),
  ).toHaveCount(0);
  expect(faults).toEqual([]);
});

test('the home page still shows a failure after the automatic rollback', async ({ page, manager }) => {
  await deploy(manager, 'rolledBack', { web: 'crash:2', failureAction: 'rollback' });
  await openLive(page, '/');
  await page.locator('tr[data-row]', { hasText: 'site' }).getByRole('link', { name: 'Rolled back' }).click();
  await expect(entriesOf(page).first()).toContainText(/^Livesite #3/);
});

test('rolls a service back past two failed releases', async ({ page, manager, faults }) => {
  await deploy(manager, 'failed', { web: 'crash:2' });
  await deploy(manager, 'failed', { web: 'missing:3' });
  await openLive(page, '/service?name=site_web');
  const finding = page.locator('div[data-finding="service.paused"]');
  await expect(finding).toContainText('Retrying until');
  await expect(finding).toContainText('The last good revision keeps serving (2 of 2 tasks).');
  await page.getByRole('link', { name: 'All deployments' }).click();
  await expect(entriesOf(page)).toHaveCount(3);
  await expect(
    entriesOf(page).last().getByRole('button', { name: 'Roll back to this deployment' }),
  ).toBeVisible();
  await entriesOf(page).first().getByRole('button', { name: 'Roll back' }).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('missing:3 → web:1');
  await dialog.getByRole('button', { name: 'Roll back' }).click();
  await expect(entriesOf(page).first()).toContainText(/^Livesite_web.*Rollback/);
  expect(manager.world.service('site_web')?.spec.task.container.image).toBe('web:1');
  expect(faults).toEqual([]);
});

test('the Git panel shows the result of the last commit', async ({ page, manager, faults }) => {
  await deploy(manager, 'failed', { web: 'missing:2' });
  const { deployment } = await manager.admin.call('getStack', { params: { stack: 'site' } });
  const commit = { id: 'c0ffee'.padEnd(40, '0'), subject: 'Release 2' };
  const source = { address: 'https://git.test/site.git', paths: ['compose.yaml'], variables: [], commit };
  const git = { ...source, setBy: 'user:ada', setAtMs: Date.now(), deployment: { ...deployment, commit } };
  await page.route('**/stacks/site/git', (route) => route.fulfill({ json: { git } }));
  await openLive(page, '/stack?name=site&tab=git');
  await expect(page.getByRole('definition').filter({ hasText: 'Failed' })).toContainText(
    /c0ffee.*missing:2.*Retrying until/,
  );
  expect(faults).toEqual([]);
});

test('a link opens a deployment that is older than the listed ones', async ({ page, manager }) => {
  const [first] = (await manager.admin.call('listDeployments', { query: { stack: 'site' } })).items;
  for (const version of [2, 3, 4, 5]) {
    await deploy(manager, 'live', { web: `web:${String(version)}` });
  }
  await openLive(page, `/stack?name=site&deployment=${first?.id ?? ''}`);
  await expect(entriesOf(page).getByRole('button', { expanded: true })).toContainText('site #1');
  await openLive(page, '/stack?name=site&tab=deployments&deployment=gone');
  await expect(page.getByText('The linked deployment is no longer kept.')).toBeVisible();
  await expect(entriesOf(page).getByRole('button', { expanded: true })).toHaveCount(0);
});
