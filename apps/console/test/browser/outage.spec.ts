import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(({ context, manager }) => signIn(context, manager));

test('shows nothing as live or healthy without a quorum', async ({ page, manager }) => {
  await openLive(page, '/nodes');
  await expect(page.getByRole('row', { name: /Ready/ }).first()).toBeVisible();
  manager.world.loseQuorum();
  await expect(page.getByText(/^Frozen since/)).toBeVisible();
  await expect(page.getByRole('row', { name: /Ready/ })).toHaveCount(0);
  await page.goto('/');
  await expect(
    page.getByRole('alert').filter({ hasText: 'cannot reach manager-2 and manager-3' }),
  ).toBeVisible();
  await page.goto('/services');
  await expect(page.getByRole('row', { name: /Unknown/ }).first()).toBeVisible();
  await expect(page.getByRole('row', { name: /Healthy/ })).toHaveCount(0);
  await page.getByRole('alert').getByRole('link', { name: 'Recovery steps' }).click();
  await expect(page.getByText('This manager reaches 1 of 3 managers')).toBeVisible();
});

test('shows the recovery steps before sign-in, without the names of managers', async ({ page, manager }) => {
  await page.context().clearCookies();
  await page.goto('/login');
  await expect(page.getByLabel('Username')).toBeVisible();
  manager.world.loseQuorum();
  await expect(page.getByText('do not force a new cluster')).toBeVisible();
  await expect(page.getByLabel('Username')).toBeHidden();
  await expect(page.getByText('manager-2')).toHaveCount(0);
});

test('creates and removes a silence, and sets a heartbeat URL', async ({ page, manager }) => {
  await openLive(page, '/settings/notifications');
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Create silence' }).click();
  await dialog.getByLabel('Reason').fill('Database migration');
  await dialog.getByLabel('Stack').fill('shop');
  await dialog.getByRole('button', { name: 'Silence', exact: true }).click();
  await expect(page.getByText('Stack: shop')).toBeVisible();

  await page.getByRole('button', { name: 'Set URL' }).click();
  await dialog.getByLabel('Heartbeat URL').fill(`${manager.url}/api/v1/missing`);
  await dialog.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('button', { name: 'Call now' }).click();
  await expect(page.getByText('The last call failed')).toBeVisible();

  await page.getByRole('button', { name: 'Remove silence: Database migration' }).click();
  await page.getByRole('alertdialog').or(dialog).getByRole('button', { name: 'Remove' }).click();
  await expect(page.getByText('No active silences.')).toBeVisible();

  await openLive(page, '/health');
  const finding = page.locator('li[data-finding="cluster.heartbeat"]');
  await finding.getByRole('button', { name: 'Silence' }).click();
  await dialog.getByLabel('Reason').fill('New monitor');
  await dialog.getByRole('button', { name: 'Silence', exact: true }).click();
  await expect(finding).toContainText(/silenced until .* New monitor/);
});
