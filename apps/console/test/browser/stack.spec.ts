import { deploySite } from './applications.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { deployStaged } from './staged.ts';

test.use({ scenario: 'empty' });

test('the stack page shows dependencies, events and drift', async ({ context, page, manager, faults }) => {
  await signIn(context, manager);
  await deploySite(manager, 'shop/web:1');
  await openLive(page, '/stack?name=shop');
  const diagram = page.getByRole('list', { name: 'Services' });
  await expect(diagram.getByRole('link')).toHaveText(['web', /^shop\.test/, 'db', 'Volume data']);
  await expect(diagram).toContainText('Starts after db has started.');
  await expect(page.getByText(/stack shop.* deployed|deployed.* stack shop/i)).toBeVisible();
  await expect(page.getByText('Drift: None')).toBeVisible();
  await expect(page.getByRole('link', { name: 'db', exact: true })).toHaveCount(1);

  await manager.admin.call('scaleService', { params: { service: 'shop_web' }, body: { replicas: 3 } });
  await expect(diagram.locator('> li').filter({ hasText: 'Drifted' })).toContainText('web');
  await expect(page.locator('main header').getByText('Drifted')).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Actions for shop_db' }).click();
  await page.getByRole('menuitem', { name: /^Restart/ }).click();
  await expect(page.getByRole('dialog')).toContainText('shop_db');
  await page.keyboard.press('Escape');

  await page.getByRole('button', { name: 'Edit and redeploy' }).click();
  const kept = page.getByRole('table').filter({ hasText: 'Running (kept)' });
  await expect(kept.getByRole('columnheader')).toHaveText(['Field', 'Running (kept)', 'In the file']);
  await expect(kept.getByRole('cell')).toHaveText(['3', '2']);
  await expect(page.locator('del')).toHaveCount(0);
  expect(faults).toEqual([]);
});

test('after a failed deployment, the cause and the rollback come first', async ({
  context,
  page,
  manager,
}) => {
  await signIn(context, manager);
  await deploySite(manager, 'shop/web:1');
  await deploySite(manager, 'crash/web:2');
  await openLive(page, '/stack?name=shop');
  const cause = page.locator('main div[data-finding]').first();
  await expect(cause).toContainText('shop_web');
  await expect(cause.getByText('unknown key "prot"')).toBeInViewport();
  await expect(cause).not.toContainText('swarm ');
  await expect(page.locator('main header').first().getByRole('button')).toHaveText([
    'Roll back to revision 1',
    '',
  ]);
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Roll back to revision 1' }).click();
  await expect(page.getByRole('dialog')).toContainText('shop/web:1');
  await page.getByRole('dialog').getByRole('button', { name: 'Roll back to revision 1' }).click();
  await expect.poll(() => manager.world.service('shop_web')?.spec.task.container.image).toBe('shop/web:1');
});

test('after the rollback of a service, the good release is live and an edit starts from it', async ({
  context,
  page,
  manager,
}) => {
  const params = { service: 'shop_web' };
  await signIn(context, manager);
  await deploySite(manager, 'shop/web:1');
  await deploySite(manager, 'crash/web:2');
  await manager.admin.call('rollbackService', { params, body: {} });
  await manager.admin.call('scaleService', { params, body: { replicas: 3 } });
  manager.world.pass(60_000);
  await openLive(page, '/stack?name=shop');
  await expect(page.getByText('Live deployment').locator('..').getByRole('link').first()).toHaveText('#1');
  await openLive(page, '/stack?name=shop&tab=revisions');
  await expect(page.getByRole('listitem').filter({ hasText: '#2' })).toContainText('Failed');
  await openLive(page, '/service?name=shop_web&tab=revisions');
  await expect(page.getByRole('listitem').filter({ hasText: '#2.1' })).toContainText('web:1');

  await openLive(page, '/service?name=shop_web&tab=variables');
  await page.getByRole('textbox', { name: 'Value of LOG_LEVEL', exact: true }).fill('debug');
  await deployStaged(page);
  expect(manager.world.service('shop_web')?.spec).toMatchObject({
    mode: { replicas: 3 },
    task: { container: { image: 'shop/web:1', env: ['LOG_LEVEL=debug'] } },
  });
});

test('after the failed update of a service, the rollback keeps the last good revision', async ({
  context,
  page,
  manager,
}) => {
  await signIn(context, manager);
  await deploySite(manager, 'shop/web:1');
  await deploySite(manager, 'shop/web:2');
  const body = { task: { container: { image: 'crash/web:3' } } };
  await manager.admin.call('patchService', { params: { service: 'shop_web' }, body });
  manager.world.pass(60_000);
  await openLive(page, '/stack?name=shop');
  await page.getByRole('button', { name: 'Roll back to revision 2' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Roll back to revision 2' }).click();
  await expect.poll(() => manager.world.service('shop_web')?.spec.task.container.image).toBe('shop/web:2');
});
