import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('filter chips edit the filter text, reflect it, and show live counts', async ({
  page,
  manager,
  faults,
}) => {
  await openLive(page, '/services');
  const filter = page.getByRole('searchbox', { name: 'Filter services' });
  const rows = page.locator('tr[data-row]');
  const stacks = page.getByRole('group', { name: 'Stack' });
  const shop = stacks.getByRole('button', { name: /shop/ });
  await expect(shop).toHaveText(/^shop\s*4$/);
  await shop.click();
  await expect(filter).toHaveValue('stack:shop');
  await expect(rows).toHaveCount(4);
  await stacks.getByRole('button', { name: /infra/ }).click();
  await expect(rows).toHaveCount(6);
  // The URL contains the complete filter.
  await expect(page).toHaveURL(/q=stack%3Ashop%2Cinfra$/);
  await page.reload();
  await expect(rows).toHaveCount(6);
  await expect(shop).toHaveAttribute('aria-pressed', 'true');

  await filter.fill('-stack:shop r');
  await expect(shop).toHaveText(/^not shop\s*4$/);
  await shop.click();
  await expect(filter).toHaveValue('r');
  await expect(shop).toHaveAttribute('aria-pressed', 'false');

  const [cache] = manager.world.view.list('service').filter(({ spec }) => spec.name === 'shop_cache');
  await manager.admin.call('createService', {
    body: {
      name: 'shop_new',
      labels: cache?.spec.labels ?? {},
      task: { container: { image: 'nginx' } },
      mode: { type: 'replicated', replicas: 1 },
    },
  });
  await expect(shop).toHaveText(/^shop\s*5$/);
  expect(faults).toEqual([]);
});

test('the filter suggests keys and values without taking over Tab or Escape', async ({ page, faults }) => {
  await openLive(page, '/services');
  const filter = page.getByRole('searchbox');
  const options = page.getByRole('option');
  await filter.click();
  await page.keyboard.type('sta');
  await expect(options).toHaveText(['stack:', 'state:']);
  await page.keyboard.press('ArrowDown');
  await expect(options.first()).toHaveAttribute('aria-selected', 'true');
  await page.keyboard.press('Enter');
  await expect(filter).toHaveValue('stack:');
  await expect(options).toHaveText(['infra', 'shop']);
  await page.keyboard.press('ArrowUp');
  await page.keyboard.press('Tab');
  await expect(filter).toHaveValue('stack:shop');
  await expect(filter).toBeFocused();
  await expect(options).toHaveCount(0);

  // The first Escape closes the suggestions, and the second clears the filter.
  await filter.fill('sta');
  await expect(options).toHaveCount(2);
  await page.keyboard.press('Escape');
  await expect(options).toHaveCount(0);
  await expect(filter).toHaveValue('sta');
  await page.keyboard.press('Escape');
  await expect(filter).toHaveValue('');

  // Without an active suggestion, Tab moves the focus as usual.
  await filter.fill('sta');
  await expect(options).toHaveCount(2);
  await page.keyboard.press('Tab');
  await expect(filter).not.toBeFocused();
  await expect(filter).toHaveValue('sta');
  await expect(options).toHaveCount(0);
  expect(faults).toEqual([]);
});

test('the chips fit in one row on a phone', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 860 });
  await openLive(page, '/containers');
  const chips = page.getByRole('group', { name: /^(State|Kind|Node)$/ }).getByRole('button');
  await expect(chips.first()).toBeVisible();
  const tops = await chips.evaluateAll((buttons) =>
    buttons.map((button) => Math.round(button.getBoundingClientRect().top)),
  );
  expect(tops.length).toBeGreaterThan(4);
  expect(new Set(tops).size).toBe(1);
  const width = await page.evaluate(() => document.documentElement.scrollWidth);
  expect(width).toBeLessThanOrEqual(390);
});
