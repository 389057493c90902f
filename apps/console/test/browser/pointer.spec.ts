import type { Locator, Page } from '@playwright/test';

import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

/** Presses the mouse on the deploy button, and then lets the plan arrive, which moves the button away. */
async function pressWhileThePlanArrives(page: Page): Promise<Locator> {
  const { promise: isPressed, resolve } = Promise.withResolvers<undefined>();
  await page.route('**/api/v1/plan', async (route) => {
    await isPressed;
    await route.continue();
  });
  await openLive(page, '/deploy');
  await page.getByLabel('Image', { exact: true }).fill('nginx:alpine');
  const button = page.getByRole('button', { name: 'Create and start 1 task' });
  await button.hover();
  const before = await button.boundingBox();
  await page.mouse.down();
  resolve(undefined);
  await expect
    .poll(async () => (await button.boundingBox())?.y)
    .toBeGreaterThan(Number(before?.y) + Number(before?.height));
  return button;
}

test('a button that moves between press and release gets the click', async ({ page, manager }) => {
  await pressWhileThePlanArrives(page);
  await page.mouse.up();
  await expect.poll(() => manager.world.service('nginx')?.spec.name).toBe('nginx');
});

test('moving the pointer away before the release cancels the click', async ({ page }) => {
  const button = await pressWhileThePlanArrives(page);
  await button.evaluate((element) => {
    element.addEventListener('click', () => element.setAttribute('data-clicked', ''));
  });
  await page.mouse.move(400, 20);
  await page.mouse.up();
  await expect(button).not.toHaveAttribute('data-clicked');
});

test('rows keep their order under a pointer that a closing dialog left on the table', async ({
  page,
  manager,
}) => {
  await openLive(page, '/services');
  const rows = page.locator('tr[data-row]');
  const first = String(await rows.first().getAttribute('data-row'));
  await page.keyboard.press('ControlOrMeta+k');
  await page.getByRole('dialog').getByRole('option').nth(4).hover();
  await page.keyboard.press('Escape');
  await expect(page.getByRole('dialog')).toBeHidden();
  await rows.first().hover();
  const body = { name: 'aaa', task: { container: { image: 'nginx' } } };
  await manager.admin.call('createService', { body: { ...body, mode: { type: 'replicated', replicas: 1 } } });
  await expect(rows.last()).toContainText('aaa');
  await expect(rows.first()).toHaveAttribute('data-row', first);
  await page.getByRole('button', { name: 'Order changed: sort again' }).click();
  await expect(rows.last()).not.toContainText('aaa');
});
