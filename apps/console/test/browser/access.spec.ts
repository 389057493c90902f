import { PASSWORD } from '../fake-manager/password.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('an invited user sets a password, signs in, and loses access when disabled', async ({
  page,
  browser,
  manager,
  faults,
}) => {
  await openLive(page, '/');
  await page.getByRole('link', { name: 'Access' }).click();
  await expect(page.getByRole('row', { name: /admin.*administrator/ })).toBeVisible();
  await page.getByRole('button', { name: 'Invite user' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Name').fill('ada');
  await dialog.getByLabel('Role').selectOption('operator');
  await dialog.getByRole('button', { name: 'Create' }).click();
  const link = await dialog.getByRole('group', { name: 'Copy link' }).textContent();
  await dialog.getByRole('button', { name: 'I’ve copied it' }).click();
  await expect(page.getByRole('row', { name: /ada.*operator.*Invited/ })).toBeVisible();

  const context = await browser.newContext({ baseURL: manager.url, locale: 'en-GB' });
  const invitee = await context.newPage();
  await invitee.goto(link ?? '');
  await expect(invitee.getByText('Your username is ada')).toBeVisible();
  expect(invitee.url()).not.toContain('SKEPPWD');
  await invitee.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await invitee.getByRole('button', { name: 'Save and sign in' }).click();
  await expect(invitee).toHaveURL(`${manager.url}/`);
  await openLive(invitee, '/access/users');
  await expect(
    invitee.getByRole('heading', { name: 'You do not have permission to view users' }),
  ).toBeVisible();
  await expect(invitee.getByText('Requires the permission user.read')).toBeVisible();
  await expect(invitee.getByRole('button', { name: 'Invite user' })).toHaveAttribute('aria-disabled', 'true');

  await page.reload();
  await expect(page.getByRole('row', { name: /ada.*operator.*Enabled/ })).toBeVisible();
  await page.getByRole('button', { name: 'Actions for ada' }).click();
  await page.getByRole('menuitem', { name: 'Disable' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Disable' }).click();
  await expect(page.getByRole('row', { name: /ada.*Disabled/ })).toBeVisible();
  expect((await context.request.get('/api/v1/me')).status()).toBe(401);
  await context.close();
  expect(faults).toEqual([]);
});

test('the last administrator cannot be removed, and the menu explains why', async ({ page }) => {
  await openLive(page, '/access/users');
  await page.getByRole('button', { name: 'Actions for admin' }).click();
  const entry = page.getByRole('menuitem', { name: /^Remove/ });
  await expect(entry).toHaveAttribute('aria-disabled', 'true');
  await expect(entry).toContainText('This is the last administrator');
});

test('checks and changes the permissions of a deployer', async ({ page, manager, faults }) => {
  await manager.admin.call('createUser', { body: { name: 'bob', role: 'deployer', password: PASSWORD } });
  await openLive(page, '/access/roles');
  await page.getByLabel('User', { exact: true }).selectOption('bob');
  await page.getByLabel('Action', { exact: true }).selectOption('host.paths');
  const verdict = page.getByRole('main').getByRole('status');
  await expect(verdict).toContainText(
    'Denied: bob has the role deployer. This action requires the role administrator.',
  );
  await page.getByRole('button', { name: 'Edit' }).click();
  await page
    .getByRole('dialog')
    .getByLabel(/Mount host directories and disks/)
    .check();
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  await expect(verdict).toContainText('Allowed: bob has the role deployer.');
  expect(manager.world.view.cluster()?.deployerRights).toEqual(['host.paths']);
  expect(faults).toEqual([]);
});

test('edits cluster settings, confirms the autolock key, and rotates a join token', async ({
  page,
  manager,
  faults,
}) => {
  await openLive(page, '/settings/cluster');
  await expect(page.getByText('Certificate (PEM)', { exact: true })).toBeVisible();
  await page.getByRole('button', { name: 'Edit', exact: true }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Task history limit').fill('many');
  await expect(dialog.getByText('Enter an integer from 0 to 10000.')).toBeVisible();
  await dialog.getByLabel('Task history limit').fill('2');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await expect(dialog).toHaveCount(0);
  expect(manager.world.view.cluster()?.spec.orchestration.taskHistoryRetentionLimit).toBe(2);

  await page.getByRole('button', { name: 'Enable', exact: true }).click();
  await dialog.getByRole('button', { name: 'Enable' }).click();
  const key = (await dialog.getByRole('group', { name: 'Unlock key' }).textContent()) ?? '';
  expect(key).toBe(manager.world.view.cluster()?.unlockKey);
  const confirm = dialog.getByRole('button', { name: 'I’ve saved it' });
  await expect(confirm).toHaveAttribute('aria-disabled', 'true');
  await dialog.getByLabel('Last 6 characters of the key').fill(key.slice(-6));
  await confirm.click();
  await expect(
    page
      .locator('section', { has: page.getByRole('heading', { name: 'Autolock' }) })
      .getByText('Enabled', { exact: true }),
  ).toBeVisible();

  const before = manager.world.view.cluster()?.joinTokens.worker ?? '';
  await page.getByRole('button', { name: 'Show tokens' }).click();
  await expect(dialog.getByText(before)).toBeVisible();
  await dialog.getByRole('button', { name: 'Rotate token: Worker' }).click();
  await expect(dialog.getByText(before)).toHaveCount(0);
  expect(faults).toEqual([]);
});

test('shows the health of the managers, and the recovery steps after quorum loss', async ({
  page,
  manager,
}) => {
  await openLive(page, '/settings/managers');
  await expect(page.getByText('3 managers, 3 reachable: tolerates 1 failure.')).toBeVisible();
  await expect(page.getByRole('row', { name: /manager-1.*Leader/ })).toBeVisible();
  await expect(page.getByText('Slowest disk write: 4 ms.')).toBeVisible();
  await page.getByRole('button', { name: 'How to recover from quorum loss' }).click();
  await expect(page.getByText('swarm init --force-new-cluster')).toBeVisible();
  await openLive(page, '/services');
  manager.world.loseQuorum();
  await page.getByRole('alert').getByRole('link', { name: 'Recovery steps' }).click();
  await expect(page.getByRole('heading', { name: 'Recover from quorum loss' })).toBeVisible();
  await expect(page.getByRole('button', { name: 'Make leader: manager-2' })).toHaveAttribute(
    'aria-disabled',
    'true',
  );
});

test('the managers page shows the finding about an unreachable manager, until it returns', async ({
  page,
  manager: { world },
}) => {
  const setReachability = (reachability: 'reachable' | 'unreachable') =>
    world.changeInBatches((tx) => {
      const { id, manager } = world.node('manager-3');
      tx.patch('node', id, { manager: { ...manager!, reachability } });
    });
  await openLive(page, '/settings/managers');
  const banner = page.getByRole('main').locator('div[data-finding="manager.lost"]');
  setReachability('unreachable');
  await expect(banner).toContainText('Manager manager-3 is unreachable. The cluster cannot tolerate');
  await expect(banner).toContainText('Bring the host back online');
  setReachability('reachable');
  await expect(banner).toHaveCount(0);
});

test('a failed sign-out says so, and does not show the sign-in page', async ({ page, context }) => {
  await openLive(page, '/');
  await page.route('**/api/v1/session', (route) =>
    route.request().method() === 'DELETE' ? route.abort() : route.fallback(),
  );
  await page.getByRole('button', { name: 'admin', exact: true }).click();
  await page.getByRole('menuitem', { name: 'Sign out' }).click();
  const alert = page.getByRole('alert').filter({ hasText: 'you are still signed in' });
  await expect(alert).toBeVisible();
  await expect(page.getByLabel('Password', { exact: true })).toHaveCount(0);
  await page.unroute('**/api/v1/session');
  await alert.getByRole('button', { name: 'Sign out' }).click();
  await expect(page.getByLabel('Password', { exact: true })).toBeVisible();
  expect((await context.request.get('/api/v1/me')).status()).toBe(401);
});
