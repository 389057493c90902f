import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(({ context, manager }) => signIn(context, manager));

test('shows the old and new values of an entry', async ({ page, manager }) => {
  await manager.admin.call('createUser', { body: { name: 'eve', role: 'deployer' } });
  await manager.admin.call('patchUser', { params: { user: 'eve' }, body: { role: 'viewer' } });
  await openLive(page, '/audit');
  await page.getByRole('button', { name: 'Show details' }).first().click();
  const row = page.getByRole('table', { name: 'Changes' }).getByRole('row', { name: /Role/ });
  await expect(row.getByRole('cell')).toHaveText(['deployer', 'viewer']);
  await expect(page.getByRole('dialog').locator('time')).toHaveText(/\d\d:\d\d:\d\d$/);
});

test('lists the problems that a verification finds', async ({ page }) => {
  const counts = { verified: 7, unchained: 0, branches: 0, problemCount: 1 };
  const head = { number: 9, hash: 'ab'.repeat(32), atMs: 0 };
  const json = { manager: 'm1', head, ...counts, problems: [{ type: 'missing', from: 3, to: 4 }] };
  await page.route('**/api/v1/audit/verification*', (route) => route.fulfill({ json }));
  await openLive(page, '/audit');
  await page.getByRole('button', { name: 'Verify' }).click();
  await expect(page.getByRole('dialog').getByRole('status').first()).toContainText(
    'Numbers 3 to 4 are missing.',
  );
});

test('sets the retention, and adds and removes a destination', async ({ page, manager }) => {
  await openLive(page, '/audit');
  await page.getByRole('button', { name: 'Retention and forwarding' }).click();
  await page.getByRole('button', { name: 'Edit retention' }).click();
  await page.getByLabel('Days').fill('400');
  await page.getByRole('button', { name: 'Save and delete older entries' }).click();
  await expect(page.getByText('Entries are kept for 400 days.')).toBeVisible();

  await page.getByRole('button', { name: 'Add destination' }).click();
  await page.getByLabel('Name', { exact: true }).fill('siem');
  await page.getByLabel('URL').fill(`${manager.url}/api/v1/missing`);
  await page.getByLabel('Signing key').fill('a signing key for the test');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('button', { name: 'Test' }).click();
  await expect(page.getByText(/The last attempt failed: .* HTTP 404/)).toBeVisible();
  await page.getByRole('button', { name: 'Remove destination siem' }).click();
  await page.getByRole('button', { name: 'Remove', exact: true }).click();
  await expect(page.getByText('The audit log is not forwarded.')).toBeVisible();
});
