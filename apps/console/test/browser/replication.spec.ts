import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
  manager.volumes.addDatabase('db', 'worker-2');
});

test('a service gets a standby from its volumes panel', async ({ page, manager, faults }) => {
  await openLive(page, '/service?name=db');
  await page.getByRole('button', { name: 'Replication' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Standbys', { exact: true }).selectOption('1');
  await dialog.getByLabel('Size limit').fill('1k');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await expect(dialog).toContainText('at least 64m');
  await dialog.getByLabel('Size limit').fill('');
  expect(await axeViolations(page)).toEqual([]);
  await dialog.getByRole('button', { name: 'Save' }).click();
  await expect(dialog).toHaveCount(0);
  expect(manager.world.view.byName('service', 'db')?.spec.labels).toEqual({ 'skep.standbys': '1' });
  expect(faults).toEqual([]);
});

test('a replicated volume shows its live lag, and switches over', async ({ page, manager, faults }) => {
  manager.volumes.replicate('db_data', 'worker-2', 'worker-3');
  manager.volumes.addVolume('db_data-diverged', 'worker-3', { divergedFrom: 'db_data' });
  await openLive(page, '/volumes');
  await expect(page.getByRole('row', { name: /db_data · replicated worker-2/ })).toBeVisible();
  await openLive(page, '/volume?name=db_data-diverged&node=worker-3');
  await expect(page.getByText('holds the last writes to db_data')).toBeVisible();
  await openLive(page, '/volume?name=db_data&node=worker-2');
  await expect(page.getByText('A standby is not a backup')).toBeVisible();
  await expect(page.getByText(/^3\ss behind/)).toBeVisible();
  manager.volumes.reportLag('db_data', 'worker-3', 7_000);
  await expect(page.getByText(/^7\ss behind/)).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Switch over' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Switch over' }).click();
  const transfer = page.getByRole('listitem').filter({ hasText: 'switchover from worker-2 to worker-3' });
  await expect(transfer).toBeVisible();
  manager.world.pass(2_000);
  await expect(transfer).toContainText('Completed');
  expect(faults).toEqual([]);
});

test('recovery offers the standby, and promotes it after consent to the loss', async ({
  page,
  manager,
  faults,
}) => {
  manager.volumes.replicate('db_data', 'worker-2', 'worker-3');
  await manager.world.loseNode('worker-2');
  await manager.admin.call('failOverNodes', { body: { nodes: ['worker-2'], poweredOff: true } });
  manager.world.pass(2_000);
  await openLive(page, '/volumes/recovery');
  await expect(page.getByRole('heading', { name: 'Standby of db_data' })).toBeVisible();
  await expect(page.getByText('Unavailable volumes')).toHaveCount(0);
  await page.getByRole('button', { name: 'Promote' }).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText(/worker-3 has the state of .*\d\d:\d\d:\d\d/);
  expect(await axeViolations(page)).toEqual([]);
  await expect(dialog.getByRole('button', { name: 'Promote' })).toHaveAttribute('aria-disabled', 'true');
  await dialog.getByRole('textbox').fill('db_data');
  await dialog.getByRole('button', { name: 'Promote' }).click();
  await expect(dialog).toHaveCount(0);
  manager.world.pass(2_000);
  await openLive(page, '/volume?name=db_data');
  await expect(page.getByText('From worker-2 to worker-3,')).toBeVisible();
  expect(faults).toEqual([]);
});
