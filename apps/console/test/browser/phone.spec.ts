import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ hasPrefetch: true });

test.beforeEach(async ({ context, manager, page }) => {
  await page.setViewportSize({ width: 390, height: 860 });
  // The other files run without animations; these tests open menus, drawers and dialogs with them.
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await signIn(context, manager);
});

test('the bottom bar has logs and activity, and highlights More for its pages', async ({ page, faults }) => {
  await openLive(page, '/');
  const bar = page.getByRole('navigation', { name: 'Main navigation' });
  await expect(bar.getByRole('link')).toHaveText([/^Applications/, /^Logs/, /^Monitoring/]);
  const more = bar.getByRole('button', { name: 'More' });
  await expect(more).not.toHaveAttribute('aria-current', 'true');
  await more.click();
  await page.getByRole('menuitem', { name: 'Infrastructure' }).click();
  await expect(page.locator('main h1')).toHaveText('Nodes');
  await expect(more).toHaveAttribute('aria-current', 'true');
  const activity = page.getByRole('button', { name: 'Activity' });
  await expect(activity).toHaveCount(1);
  await activity.click();
  await expect(page.getByRole('dialog', { name: 'Activity' })).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(activity).toBeFocused();
  expect(faults).toEqual([]);
});

test("an image's size and node count are on one line", async ({ page }) => {
  await openLive(page, '/images');
  const image = page.getByRole('listitem').filter({ hasText: 'busybox:1.37' });
  const middles = await Promise.all(
    [/^\d+ MiB$/, /^\d+ of \d+/].map(async (text) => {
      const { y = 0, height = 0 } = (await image.getByText(text).boundingBox()) ?? {};
      return y + height / 2;
    }),
  );
  expect(middles[0]).toBeGreaterThan(0);
  expect(Math.abs((middles[0] ?? 0) - (middles[1] ?? 0))).toBeLessThan(4);
});

test('has a web app manifest and disables pull-to-refresh', async ({ page }) => {
  await openLive(page, '/services');
  const href = await page.locator('link[rel=manifest]').getAttribute('href');
  const response = await page.request.get(href ?? '');
  expect(response.headers()['content-type']).toBe('application/manifest+json');
  const { icons } = (await response.json()) as { icons: { src: string }[] };
  expect(icons).not.toEqual([]);
  for (const { src } of icons) {
    expect((await page.request.get(src)).status(), src).toBe(200);
  }
  await expect(page.locator('html')).toHaveCSS('overscroll-behavior-y', 'none');
});

test('removes secrets, configs and networks, and shows a config', async ({ page, manager }) => {
  const admin = manager.admin;
  await admin.call('createSecret', { body: { name: 'spare_key', data: btoa('key') } });
  await admin.call('createConfig', { body: { name: 'spare_conf', data: btoa('listen 80;') } });
  await admin.call('createNetwork', { body: { name: 'spare_net' } });
  await openLive(page, '/configs');
  await page.getByRole('button', { name: 'spare_conf', exact: true }).click();
  await expect(page.getByRole('dialog').getByText('listen 80;')).toBeVisible();
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Remove spare_conf' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
  await expect(page.getByRole('listitem').filter({ hasText: 'spare_conf' })).toHaveCount(0);
  await openLive(page, '/networks');
  await page.getByRole('button', { name: 'Remove network spare_net' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
  await expect(page.getByRole('listitem').filter({ hasText: 'spare_net' })).toHaveCount(0);
  await openLive(page, '/secrets');
  await page.getByRole('button', { name: 'Remove spare_key' }).click();
  await page.getByLabel('Type spare_key to confirm').fill('spare_key');
  await page.getByRole('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
  await expect(page.getByRole('listitem').filter({ hasText: 'spare_key' })).toHaveCount(0);
});

test('a tab strip marks the edges that hide tabs, and keeps the current tab in view', async ({ page }) => {
  await openLive(page, '/service?name=shop_web&tab=events');
  const strip = page.locator('main .scroll-strip').first();
  await expect(strip.locator('[aria-current]')).toBeInViewport({ ratio: 1 });
  await expect(strip).toHaveAttribute('data-more-before');
  await expect(strip).not.toHaveAttribute('data-more-after');
  await strip.getByRole('link', { name: 'Overview' }).click();
  await expect(strip.locator('[aria-current]')).toHaveText('Overview');
  await expect(strip).toHaveAttribute('data-more-after');
  await expect(strip).not.toHaveAttribute('data-more-before');
  await page.goBack();
  await expect(strip.getByRole('link', { name: 'Events' })).toBeInViewport({ ratio: 1 });
});

test('the log controls take two rows, and one button shows the rest', async ({ page }) => {
  await openLive(page, '/logs?services=shop_web,shop_worker,shop_cache');
  const [options, filter] = [page.getByRole('button', { name: 'Log options' }), page.getByRole('searchbox')];
  const [top, bottom] = [
    await page.getByRole('list', { name: 'Log sources' }).boundingBox(),
    await filter.boundingBox(),
  ];
  expect((bottom?.y ?? Infinity) - (top?.y ?? 0)).toBeLessThan(50);
  const [time, levels] = [
    page.getByLabel('Time', { exact: true }),
    page.getByRole('group', { name: 'Levels' }),
  ];
  await expect(time.or(levels).filter({ visible: true })).toHaveCount(0);
  await expect(page.getByRole('button', { name: /^Show earlier lines/ })).toBeAttached();
  await options.click();
  await expect(page.getByRole('button', { name: 'Follow (f)' })).toHaveAttribute('aria-pressed', 'true');
  // Another time range replaces the viewer.
  await time.selectOption('1h');
  await expect(levels).toBeVisible();
});
