import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test('creates a network and a secret in the form, and deploys with advanced options', async ({
  context,
  page,
  manager,
  faults,
}) => {
  await signIn(context, manager);
  await openLive(page, '/deploy');
  await page.getByLabel('Image', { exact: true }).fill('nginx:alpine');
  for (const section of await page.locator('details.group > summary').all()) {
    await section.click();
  }
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Create network' }).click();
  await dialog.getByLabel('Name', { exact: true }).fill('edge');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('checkbox', { name: 'edge', exact: true })).toBeChecked();
  await page.getByLabel('Aliases on edge').fill('www, web');
  await page.getByRole('button', { name: 'Add mount' }).click();
  await page.getByLabel('Type of mount 1').selectOption('tmpfs');
  await page.getByLabel('Target of mount 1').fill('/cache');
  await page.getByLabel('Size of mount 1').fill('64M');
  await page.getByLabel('Mode of mount 1').fill('1777');
  await page.getByRole('button', { name: 'Create secret' }).click();
  await dialog.getByLabel('Name', { exact: true }).fill('api_key');
  await dialog.locator('textarea').fill('s3cret');
  await dialog.getByRole('button', { name: 'Create', exact: true }).click();
  await expect(page.getByLabel('File name of api_key in the container')).toBeVisible();
  expect(manager.world.service('nginx')).toBeUndefined();
  await page.getByLabel('Preset').selectOption('careful');
  await page.getByLabel('Update parallelism').fill('2');
  await expect(page.getByLabel('Preset')).toHaveValue('custom');
  await page.getByRole('button', { name: 'Publish port' }).click();
  await page.getByLabel('Published port 1').fill('8099');
  await page.getByLabel('Start period').fill('1m');
  // An outdated plan is dimmed until the next one arrives.
  await expect(page.locator('main [aria-busy=true]')).toHaveCount(0);
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Create and start 1 task' }).click();
  await expect(page.getByRole('link', { name: /^Open http/ })).toHaveAttribute('href', /:8099$/);
  expect(manager.world.service('nginx')?.spec).toMatchObject({
    update: { parallelism: 2, order: 'start-first' },
    task: {
      networks: [{ aliases: expect.arrayContaining(['www', 'web']) }],
      container: {
        mounts: [{ tmpfs: { sizeBytes: 2 ** 26, mode: 0o1777 } }],
        healthcheck: { startPeriodNs: 60e9 },
        secrets: [{ secretName: 'api_key' }],
      },
    },
  });
  expect(faults).toEqual([]);
});
