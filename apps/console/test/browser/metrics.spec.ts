import { readFile } from 'node:fs/promises';

import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'wasteful', hasPast: true });

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('shows service usage as a chart, a table and CSV for each time range', async ({ page, faults }) => {
  await openLive(page, '/service?name=importer&tab=metrics');
  const cpu = page.getByRole('figure', { name: /^CPU usage\. Used: average .* peak/ });
  await expect(cpu).toBeVisible();
  await expect(cpu.locator('canvas')).toBeVisible();
  await expect(cpu).toHaveAccessibleName(/No data from \d\d:\d\d to \d\d:\d\d/);
  // The reservation and the limit are far above the line, so only the summary has them.
  await expect(cpu.locator('figcaption')).toHaveText('UsedThrottled');
  await cpu.locator('figcaption').hover();
  await expect(page.getByRole('tooltip')).toContainText(
    /average.*Reserved 3 CPU.*Limit 6 CPU.*No data from/s,
  );
  await page.getByRole('button', { name: 'CPU usage: show as table' }).click();
  const table = page.getByRole('region', { name: 'CPU usage' });
  await expect(table.getByRole('columnheader', { name: 'Used, average' })).toBeVisible();
  await expect(table.getByRole('row').nth(100)).toBeAttached();
  await expect(table.getByRole('cell', { name: 'No data' }).first()).toBeAttached();
  const downloading = page.waitForEvent('download');
  await page.getByRole('button', { name: 'CPU usage: download CSV' }).click();
  const lines = (await readFile(await (await downloading).path(), 'utf8')).trim().split('\n');
  expect(lines.length).toBeGreaterThan(100);
  for (const range of ['6 hours', '24 hours', '7 days', '30 days']) {
    await page.getByRole('button', { name: range, exact: true }).click();
    await expect(page.getByRole('figure', { name: /^Memory usage\. Used: average/ })).toBeVisible();
  }
  await expect(page).toHaveURL(/range=30d/);
  await expect(page.getByRole('heading', { name: 'Usage by task' })).toBeVisible();
  await expect(page.getByRole('link', { name: 'importer.2', exact: true })).toBeVisible();
  expect(faults).toEqual([]);
});

test('the metrics of a service with a domain start with its traffic, with the deployments marked', async ({
  page,
  manager,
}) => {
  await manager.admin.call('updateProxy', { body: { httpPort: 8080, httpsPort: 4443 } });
  const params = { service: 'mailer' };
  const { spec } = manager.world.service('mailer')!;
  await manager.admin.call('putService', {
    params,
    body: { ...spec, labels: { 'skep.domain': 'mail.test' } },
  });
  await manager.admin.call('scaleService', { params, body: { replicas: 3 } });
  const { id } = await manager.admin.call('getDeployment', { params: { deployment: 'mailer' } });
  await page.setViewportSize({ width: 390, height: 800 });
  await openLive(page, '/service?name=mailer&tab=metrics');
  await expect(page.getByRole('heading', { level: 2 })).toContainText([
    'Requests',
    'Error rate',
    'Latency',
    'CPU',
  ]);
  await expect(page.getByText('Current value:').locator('..')).toHaveText([/\d\/s$/, /0\.\d+%$/, /\d ms$/]);
  const legends = await page.locator('figcaption').evaluateAll((all) => all.map((each) => each.clientHeight));
  expect(Math.max(...legends)).toBeLessThan(20);
  const mark = page
    .getByRole('figure', { name: /^Error rate/ })
    .getByRole('link', { name: /Revision #2 of mailer/ });
  // Scaling is listed, but it is not part of the deployment.
  await expect(mark).toHaveAccessibleName(/Revision #2 of mailer: .* · [\d:]+ admin/);
  expect(await axeViolations(page)).toEqual([]);
  await mark.click();
  await expect(page).toHaveURL(new RegExp(`tab=deployments&deployment=${id}`));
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
