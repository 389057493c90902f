import type { Locator, Page } from '@playwright/test';

import type { FakeManager } from '../fake-manager/server.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

const tileOf = (page: Page, name: string) => page.locator(`a[data-task][aria-label^="${name},"]`);

test.describe('with failing services', () => {
  test.use({ scenario: 'trouble' });

  test('the map shows a down node and unscheduled tasks with their reason', async ({ page }) => {
    await openLive(page, '/');
    await page.locator('h1').focus();
    await page.keyboard.press('g');
    await page.keyboard.press('m');
    await expect(page.getByRole('heading', { name: 'Map', level: 1 })).toBeVisible();
    await expect(page.getByRole('region', { name: /unscheduled tasks/ })).toContainText(/2 tasks: /);
    await expect(page.locator('[data-node="worker-4"]')).toContainText('Down');
    // The lost node's tasks have been rescheduled.
    await expect(
      page.getByText(/ on 7 nodes, (\d+ more stopping, )?\d+ more in an unknown state$/),
    ).toBeVisible();
    await page.getByRole('searchbox').fill('service:shop_web');
    await expect(page).toHaveURL(/q=service/);
    await expect(page.locator('[data-node] a[data-task]:not([data-dim])').first()).toHaveAccessibleName(
      /^shop_web/,
    );
  });

  test('the service page shows the next attempt of a crash loop as failing', async ({ page }) => {
    await openLive(page, '/service?name=tick');
    const attempt = page.getByText(/^(?:Waiting to start|Restarted)$/).first();
    await expect(attempt).toHaveClass(/text-bad/);
  });

  test('a down node shows neither usage nor capacity', async ({ page }) => {
    await openLive(page, '/nodes');
    const row = page.getByRole('row', { name: /worker-4/ }).first();
    await expect(row).toContainText('Down');
    await expect(row).toContainText('–');
    await expect(row).not.toContainText(/GiB|CPU/);
  });
});

test('a tile shows details, highlights its siblings, and opens by keyboard', async ({ page }) => {
  await openLive(page, '/map');
  const tile = tileOf(page, 'shop_web.1');
  await expect(tile).toContainText('shop_web.1');
  await tile.hover();
  // The detail line repeats the name.
  await expect(page.getByText('shop_web.1', { exact: true })).toHaveCount(2);
  const ringOf = (name: string) =>
    tileOf(page, name)
      .locator('> span')
      .evaluate((element) => getComputedStyle(element).boxShadow);
  expect(await ringOf('shop_web.2')).not.toBe('none');
  expect(await ringOf('shop_api.1')).toBe('none');

  const card = page.locator('[data-node]', { has: tile });
  await card.locator('a[data-task]').first().focus();
  await page.keyboard.press('ArrowRight');
  const second = card.locator('a[data-task]').nth(1);
  await expect(second).toBeFocused();
  // Each node is one tab stop.
  await page.keyboard.press('Tab');
  expect(await card.evaluate((element) => element.contains(document.activeElement))).toBe(false);
  await page.keyboard.press('Shift+Tab');
  await expect(second).toBeFocused();
  await page.keyboard.press('v');
  await expect(page.getByRole('button', { name: 'Service', exact: true })).toHaveAttribute(
    'aria-pressed',
    'true',
  );
  await page.keyboard.press('s');
  await expect(page.getByRole('searchbox')).toHaveValue(/^service:/);
  await second.press('Enter');
  await expect(page).toHaveURL(/\/task\?id=/);
});

test('the detail line stays at the bottom of a tall window', async ({ page }) => {
  await page.setViewportSize({ width: 1440, height: 1_600 });
  await openLive(page, '/map');
  const bottomOf = async (locator: Locator) => {
    const { y, height } = (await locator.boundingBox()) ?? { y: 0, height: 0 };
    return y + height;
  };
  const line = page.getByText('Hover over a task or use the arrow keys');
  await expect(line).toBeVisible();
  expect((await bottomOf(page.locator('main'))) - (await bottomOf(line))).toBeLessThan(20);
});

test('shows the filtered tasks as a table', async ({ page }) => {
  await openLive(page, '/map?q=shop_cache');
  await page.getByRole('button', { name: 'Table' }).click();
  await expect(page.locator('tr[data-row]')).toHaveCount(1);
  await expect(page.locator('tr[data-row]')).toContainText('shop_cache.1');
});

test.describe('with a thousand tasks', () => {
  test.use({ scenario: 'big' });

  /** Toggles the health of `count` running tasks, starting at index `from`. */
  function toggleHealth(manager: FakeManager, from: number, count: number): readonly string[] {
    const tasks = manager.world.view
      .list('task')
      .filter(({ status }) => status.state === 'running')
      .slice(from, from + count);
    manager.world.changeInBatches((tx) => {
      for (const { id, status } of tasks) {
        const isStarting = status.container?.health === 'starting';
        const container = { ...status.container, health: isStarting ? 'healthy' : 'starting' } as const;
        tx.patch('task', id, { status: { ...status, container } });
      }
    });
    return tasks.map(({ id }) => id);
  }

  test('a change updates only the affected tiles', async ({ page, manager }) => {
    await openLive(page, '/map');
    await expect(page.locator('[data-node]')).toHaveCount(50);
    await expect(page.locator('a[data-task]')).toHaveCount(1_000);
    await page.evaluate(() => {
      const touched = new Set<string>();
      Object.assign(window, { touched });
      new MutationObserver((records) => {
        for (const { target } of records) {
          const tile = (target as Element).closest('[data-task]');
          const list = (target as Element).matches('[role=group]') ? 'a whole field' : undefined;
          const name = tile?.getAttribute('data-task') ?? list;
          if (name !== undefined) {
            touched.add(name);
          }
        }
      }).observe(document.body, { subtree: true, childList: true, attributes: true });
    });
    const changed: string[] = [];
    // Apply 500 changes while the filter has the focus.
    await page.getByRole('searchbox').focus();
    for (let round = 0; round < 25; round += 1) {
      changed.push(...toggleHealth(manager, round * 20, 20));
    }
    const last = changed.at(-1) ?? '';
    await expect(page.locator(`a[data-task="${last}"]`)).toHaveAccessibleName(/Checking/);
    const touched = await page.evaluate(() => [...(window as unknown as { touched: Set<string> }).touched]);
    expect(touched.toSorted()).toEqual(changed.toSorted());
  });
});
