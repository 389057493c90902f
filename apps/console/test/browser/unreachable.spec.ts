import type { Page } from '@playwright/test';

import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ hasPrefetch: false });

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

/** Runs `act` while the manager refuses connections, until the page has asked twice whether it is back. */
async function whileUnreachable(page: Page, act: () => Promise<void>, except = /^$/): Promise<void> {
  let probes = 0;
  await page.evaluate(() => Object.assign(window, { isSameDocument: true }));
  await page.route(
    ({ href }) => !except.test(href),
    (route) => {
      probes += route.request().method() === 'HEAD' ? 1 : 0;
      return route.abort('connectionrefused');
    },
  );
  await act();
  await expect.poll(() => probes).toBeGreaterThan(1);
  expect(await page.evaluate(() => 'isSameDocument' in window)).toBe(true);
  await page.unrouteAll({ behavior: 'wait' });
}

const openNodes = (page: Page) => page.getByRole('link', { name: /^Infrastructure/ }).click();

test('a link that is followed without a manager opens when it is back', async ({ page }) => {
  await openLive(page, '/');
  await whileUnreachable(page, () => openNodes(page));
  await expect(page.getByRole('heading', { name: 'Nodes', level: 1 })).toBeVisible();
  expect(await page.evaluate(() => 'isSameDocument' in window)).toBe(true);
});

test('a dialog that is opened without a manager appears when it is back', async ({ page }) => {
  await openLive(page, '/');
  await whileUnreachable(page, () => page.keyboard.press('?'));
  await expect(page.getByRole('dialog')).toBeVisible();
  expect(await page.evaluate(() => 'isSameDocument' in window)).toBe(true);
});

test('a page whose code is cut off reloads only when the manager is back', async ({ page }) => {
  await openLive(page, '/');
  await whileUnreachable(page, () => openNodes(page), /\.txt/);
  await expect(page.getByRole('heading', { name: 'Nodes', level: 1 })).toBeVisible();
});
