import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { deployStaged } from './staged.ts';

test.use({ scenario: 'empty' });

test('creates, edits, runs, cancels and suspends a scheduled job', async ({ page, context, manager }) => {
  await signIn(context, manager);
  await openLive(page, '/deploy');
  await page.getByLabel('Image').fill('nginx:1.30');
  await page.getByLabel('Name', { exact: true }).fill('report');
  await page.getByRole('radio', { name: 'Job' }).check();
  await page.getByLabel('Schedule').fill('nightly');
  await expect(page.getByLabel('Schedule')).toHaveAttribute('aria-invalid', 'true');
  await page.getByLabel('Schedule').fill('manual');
  await expect(page.getByLabel('Schedule')).not.toHaveAttribute('aria-invalid', 'true');
  await page.getByRole('button', { name: 'Create job' }).click();
  await expect(page.getByText('The job runs on its schedule.')).toBeVisible();
  await page.getByRole('link', { name: 'View service' }).click();
  await expect(page.getByText('No runs yet.')).toBeVisible();
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Run now' }).click();
  await dialog.getByRole('button', { name: 'Run now' }).click();
  await page.getByRole('button', { name: 'Cancel run 1' }).click();
  await dialog.getByRole('button', { name: 'Stop tasks' }).click();
  await expect(page.getByRole('region', { name: 'Run history' })).toContainText('Cancelled');

  await page.getByRole('link', { name: 'Edit schedule' }).click();
  await page.getByRole('textbox', { name: 'Schedule' }).fill('0 0 30 2 *');
  await page.keyboard.press('Enter');
  await expect(dialog).toContainText('never matches');
  await dialog.getByRole('button', { name: 'Cancel' }).click();
  await page.getByRole('textbox', { name: 'Schedule' }).fill('0 0 29 2 *');
  await page.getByLabel('Timeout').fill('1s');
  await deployStaged(page);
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
  await page.getByRole('button', { name: 'Logs of run 2' }).click();
  await expect(dialog).toContainText('report.1');
});
