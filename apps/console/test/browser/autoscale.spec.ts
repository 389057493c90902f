import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { confirmReview, deployStaged } from './staged.ts';

test.use({ scenario: 'empty' });

test('enables autoscaling, shows its status, and disables it', async ({ context, page, manager, faults }) => {
  await signIn(context, manager);
  const body = { name: 'shop', labels: { team: 'a' }, task: { container: { image: 'nginx:1.30' } } };
  await manager.admin.call('createService', { body: { ...body, mode: { type: 'replicated', replicas: 1 } } });
  await openLive(page, '/service?name=shop&tab=scaling');
  await page.getByRole('checkbox', { name: 'Autoscaling' }).check();
  await page.getByLabel('CPU target').fill('70%');
  await expect(page.getByLabel('CPU target')).toHaveAccessibleDescription(
    /A percentage needs a CPU reservation/,
  );
  await page.getByLabel('CPU target').fill('0.5');
  await page.getByLabel('Minimum replicas').fill('2');
  expect(await axeViolations(page)).toEqual([]);
  await page.keyboard.press('Enter');
  await confirmReview(page);
  await page.getByRole('link', { name: 'Scaling', exact: true }).click();
  await expect(page.getByText('2 (minimum 2, maximum 5)')).toBeVisible();
  await expect(page.getByText(/target 0\.5 CPU/)).toBeVisible();

  await page.getByRole('checkbox', { name: 'Autoscaling' }).uncheck();
  await deployStaged(page);
  expect(manager.world.service('shop')?.spec).toMatchObject({ mode: { replicas: 2 } });
  expect(manager.world.service('shop')?.spec.labels).toEqual({ team: 'a' });
  expect(faults).toEqual([]);
});
