import { readFile } from 'node:fs/promises';

import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'wasteful', hasPast: true });

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('shows service usage as a chart, a table and CSV for each time range', async ({ page, faults }) => {
  await openLive(page, '/service?name=importer&tab=metrics');
  const cpu = page.getByRole('figure', { name: /^CPU usage\. CPU usage: average .* peak/ });
  await expect(cpu).toBeVisible();
  await expect(cpu.locator('canvas')).toBeVisible();
  await expect(cpu).toHaveAccessibleName(/No data from \d\d:\d\d to \d\d:\d\d/);
  await expect(cpu.locator('figcaption')).toContainText(/Total reserved.*Out of memory/);
  await page.getByRole('button', { name: 'CPU usage: show as table' }).click();
  const table = page.getByRole('region', { name: 'CPU usage' });
  await expect(table.getByRole('columnheader', { name: 'CPU usage, average' })).toBeVisible();
  await expect(table.getByRole('row').nth(100)).toBeAttached();
  await expect(table.getByRole('cell', { name: 'No data' }).first()).toBeAttached();
  const downloading = page.waitForEvent('download');
  await page.getByRole('button', { name: 'CPU usage: download CSV' }).click();
  const lines = (await readFile(await (await downloading).path(), 'utf8')).trim().split('\n');
  expect(lines.length).toBeGreaterThan(100);
  for (const range of ['6 hours', '24 hours', '7 days', '30 days']) {
    await page.getByRole('button', { name: range, exact: true }).click();
    await expect(page.getByRole('figure', { name: /^Memory usage\. Average/ })).toBeVisible();
  }
  await expect(page).toHaveURL(/range=30d/);
  await expect(page.getByRole('heading', { name: 'Usage by task' })).toBeVisible();
  await expect(page.getByRole('link', { name: 'importer.2', exact: true })).toBeVisible();
  expect(faults).toEqual([]);
});

test('an annotation links to the task that ran out of memory', async ({ page }) => {
  await openLive(page, '/service?name=importer&tab=metrics');
  await page
    .getByRole('link', { name: /importer\.\d: Out of memory/ })
    .first()
    .click();
  await expect(page).toHaveURL(/\/task\?id=/);
  await expect(page.getByText(/Out of memory/).first()).toBeVisible();
});

test('recommends lower reservations and prefills the form', async ({ page, manager }) => {
  await openLive(page, '/service?name=importer&tab=metrics');
  await expect(page.getByText('Reservations differ significantly from usage')).toBeVisible();
  await page.getByRole('link', { name: 'Use in form' }).click();
  await expect(page).toHaveURL(/\/deploy\?service=importer&part=resources&cpuReserved=/);
  await expect(page.getByRole('textbox', { name: 'CPU reservation' })).toHaveValue(/^0\.\d+$/);
  // Nothing changes until the user applies the form.
  expect(manager.world.service('importer')?.spec.task.resources?.reservations?.nanoCpus).toBe(1e9);
});

test('a node change does not recreate the chart canvas', async ({ page, manager }) => {
  // New data also recreates it. This range is not polled again within the test's timeout.
  await openLive(page, '/node?name=manager-1&tab=metrics&range=6h');
  const lines = page.locator('canvas').first();
  const before = await lines.elementHandle();
  await manager.admin.call('patchNode', { params: { node: 'manager-1' }, body: { availability: 'pause' } });
  await expect(page.getByRole('main').getByText('Paused').first()).toBeVisible();
  expect(await lines.evaluate((now, former) => now === former, before)).toBe(true);
});
