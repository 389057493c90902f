import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'calm' });

test('previews, starts and cancels a rebalance, and enables the automatic mode', async ({
  context,
  page,
  manager,
  faults,
}) => {
  await signIn(context, manager);
  const { admin } = manager;
  const others = (await admin.call('listNodes', {})).items.slice(1);
  const setAvailability = async (availability: 'pause' | 'active') => {
    for (const { id } of others) {
      await admin.call('patchNode', { params: { node: id }, body: { availability } });
    }
  };
  await setAvailability('pause');
  const body = {
    name: 'skewed',
    task: { container: { image: 'nginx:1.30' } },
    update: { monitorNs: 600e9, order: 'start-first' as const },
  };
  await admin.call('createService', { body: { ...body, mode: { type: 'replicated', replicas: 3 } } });
  const plan = () => admin.call('planRebalance', { body: { services: ['skewed'] } });
  await expect.poll(async () => (await plan()).staying).toMatchObject([{ reason: 'placed', count: 3 }]);
  await setAvailability('active');

  await openLive(page, '/nodes');
  await page.getByRole('button', { name: 'Rebalance…' }).click();
  await expect(page.getByRole('dialog').getByRole('cell', { name: 'skewed.3' })).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: /^Move \d+ tasks$/ }).click();
  await expect(page.getByRole('cell', { name: 'Starting' }).first()).toBeVisible();
  await page.getByRole('button', { name: 'Cancel rebalance' }).click();
  await expect(page.getByText(/^Cancelled: \d+ of \d+ tasks moved/)).toBeVisible();

  await page.getByRole('button', { name: 'Settings…' }).click();
  await page.getByLabel('Rebalance automatically').check();
  await page.getByLabel('Automatic moves per hour').fill('7');
  await page.keyboard.press('Enter');
  await expect(page.getByText(/Automatic rebalancing is on: \d of 7 moves/)).toBeVisible();
  expect(faults).toEqual([]);
});
