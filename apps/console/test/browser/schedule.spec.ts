import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'empty' });

test('edits, runs and suspends a scheduled job', async ({ page, context, manager }) => {
  await signIn(context, manager);
  await manager.admin.call('createService', {
    body: {
      name: 'report',
      labels: { 'skep.schedule': 'manual' },
      task: { container: { image: 'nginx:1.30' } },
      mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
    },
  });
  await openLive(page, '/service?name=report');
  await expect(page.getByText('No runs yet.')).toBeVisible();
  await page.getByRole('button', { name: 'Edit schedule' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Cron expression').fill('0 0 30 2 *');
  await page.keyboard.press('Enter');
  await expect(dialog).toContainText('never matches');
  await dialog.getByLabel('Cron expression').fill('0 0 29 2 *');
  await dialog.getByLabel('Timeout').fill('1s');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await expect(dialog).toBeHidden();
  expect(manager.world.service('report')?.spec.labels).toEqual({
    'skep.schedule': '0 0 29 2 *',
    'skep.schedule.timeout': '1s',
  });

  await page.getByRole('button', { name: 'Run now' }).click();
  await dialog.getByRole('button', { name: 'Run now' }).click();
  await expect(page.getByRole('region', { name: 'Run history' })).toContainText('Timed out');
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Suspend' }).click();
  await expect(page.getByText(/^Suspended by/)).toBeVisible();
  await page.getByRole('button', { name: 'Logs of run 1' }).click();
  await expect(dialog).toContainText('report.1');
});
