import { axeViolations } from './axe.ts';
import { chooseAction, expect, openLive, signIn, test } from './fixture.ts';

test('stops and starts a stack, and changes an alert threshold', async ({
  context,
  page,
  manager,
  faults,
}) => {
  await signIn(context, manager);
  await openLive(page, '/stack?name=shop');
  for (const verb of ['Stop', 'Start']) {
    await (verb === 'Stop' ? chooseAction(page, /^Stop/) : page.getByRole('button', { name: verb }).click());
    await page.getByRole('dialog').getByRole('button', { name: verb, exact: true }).click();
    await expect(page.getByRole('dialog')).toBeHidden();
    await expect(page.getByText('Stopped', { exact: true }).first()).toBeVisible({
      visible: verb === 'Stop',
    });
  }
  await expect(page.getByText(/^admin (stopped|started) stack shop/)).toHaveText([/started/, /stopped/]);

  await openLive(page, '/settings/cluster');
  await page.getByRole('button', { name: 'Edit thresholds' }).click();
  await page.getByLabel('Node memory').fill('5');
  await expect(page.getByLabel('Node memory')).toHaveAttribute('aria-invalid', 'true');
  await page.getByLabel('Node memory').fill('85');
  expect(await axeViolations(page)).toEqual([]);
  await page.keyboard.press('Enter');
  await expect(page.getByText('85%')).toBeVisible();

  await page.getByRole('button', { name: 'Edit reservation' }).click();
  await page.getByLabel('Memory per node').fill('much');
  await expect(page.getByLabel('Memory per node')).toHaveAttribute('aria-invalid', 'true');
  await page.getByLabel('Memory per node').fill('768m');
  await page.keyboard.press('Enter');
  await expect(page.getByText(/768\sMiB/)).toBeVisible();
  expect(faults).toEqual([]);
});

test('reserves ports', async ({ context, page, manager, faults }) => {
  await signIn(context, manager);
  await openLive(page, '/settings/cluster');
  await page.getByRole('button', { name: 'Edit ports' }).click();
  await page.getByLabel('Additional ports').fill('5432, 20-10');
  await expect(page.getByText('20-10 is not valid')).toBeVisible();
  await page.getByLabel('Additional ports').fill('5433 9100-9110/udp');
  expect(await axeViolations(page)).toEqual([]);
  await page.keyboard.press('Enter');
  await expect(page.getByText('5433, 9100-9110/udp')).toBeVisible();
  expect(faults).toEqual([]);
});

test('changes the address pools', async ({ context, page, manager, faults }) => {
  await signIn(context, manager);
  await openLive(page, '/settings/cluster');
  await page.getByRole('button', { name: 'Edit pools' }).click();
  await page.getByLabel('Ranges').fill('10.80.0.0');
  await expect(page.getByText('Enter IPv4 subnets')).toBeVisible();
  await page.getByLabel('Ranges').fill('10.80.0.0/14 10.84.0.0/16');
  expect(await axeViolations(page)).toEqual([]);
  await page.keyboard.press('Enter');
  await expect(page.getByText('10.80.0.0/14, 10.84.0.0/16')).toBeVisible();
  expect(faults).toEqual([]);
});
