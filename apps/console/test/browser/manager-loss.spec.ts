import type { Page } from '@playwright/test';

import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test as base } from './fixture.ts';
import { Front } from './front.ts';

const test = base.extend<{ readonly front: Front & { readonly port: number } }>({
  front: async ({ manager }, provide) => {
    const front = new Front();
    front.target = manager.url;
    await provide(Object.assign(front, { port: await front.listen() }));
    front.close();
  },
});

test.beforeEach(({ context, manager }) => signIn(context, manager));

const barOf = (page: Page) =>
  page.getByRole('alert').filter({ hasText: 'Manager manager-1 is not responding' });

/** Counts the elements that have the colour `green`. */
function countGreen(page: Page, green: string): Promise<number> {
  return page
    .locator('body *')
    .evaluateAll(
      (all, colour) =>
        all
          .map((each) => getComputedStyle(each))
          .filter(({ color, backgroundColor }) => color === colour || backgroundColor === colour).length,
      green,
    );
}

test('a silent manager is named, nothing stays healthy, and the bar links to the others', async ({
  page,
  manager,
  front,
}) => {
  await openLive(page, `http://127.0.0.1:${String(front.port)}/service?name=shop_web`);
  const main = page.getByRole('main');
  await expect(main.getByText('Healthy', { exact: true }).first()).toBeVisible();
  const dot = page.getByRole('banner').getByRole('status').locator('span');
  const green = await dot.evaluate((each) => getComputedStyle(each).backgroundColor);
  expect(await countGreen(page, green)).toBeGreaterThan(1);

  front.silence();
  const bar = barOf(page);
  await expect(bar).toContainText(/changes are blocked.*You need to sign in there.*With a console domain/);
  await expect(bar.getByRole('link')).toHaveText(['manager-2', 'manager-3']);
  await expect(bar.getByRole('link').first()).toHaveAttribute(
    'href',
    /^https:.*:8377\/service\?name=shop_web/,
  );
  await expect(main.getByText('Healthy', { exact: true })).toHaveCount(0);
  await expect.poll(() => countGreen(page, green)).toBe(0);
  await expect(main.locator('button[aria-disabled=true]').first()).toBeVisible();
  await page.setViewportSize({ width: 390, height: 800 });
  expect(await axeViolations(page)).toEqual([]);

  front.switchTo(manager.url);
  await expect(bar).toBeHidden();
  await expect(main.getByText('Healthy', { exact: true }).first()).toBeVisible();
});

test('behind a domain, the page continues on another manager with its session and draft', async ({
  page,
  context,
  manager,
  front,
}) => {
  const origin = `http://skep.localhost:${String(front.port)}`;
  const body = { consoleDomain: 'skep.localhost', httpPort: 8080, httpsPort: front.port };
  await manager.admin.call('updateProxy', { body });
  await expect.poll(() => manager.world.view.list('certificate')[0]?.bundle).toBeDefined();
  await context.addCookies([{ name: 'sid', value: 'fake', url: origin }]);
  const follower = await manager.startFollower();
  await openLive(page, `${origin}/deploy`);
  await page.getByLabel('Image', { exact: true }).fill('nginx:1.30');
  await page.getByLabel('Name', { exact: true }).fill('draft');
  const create = page.getByRole('button', { name: /^Create and start/ });
  await expect(create).toBeEnabled();

  front.silence();
  await expect(barOf(page)).toContainText('Connecting to another manager. You stay signed in.');
  await expect(create).toBeDisabled();
  front.switchTo(follower);
  await expect(page.getByRole('banner')).toContainText('via manager-2');
  await expect(barOf(page)).toBeHidden();
  await create.click();
  await expect.poll(() => manager.world.service('draft')).toBeDefined();
});

test('a read that the lost manager leaves without a response starts again', async ({
  page,
  manager,
  front,
}) => {
  let isLost = true;
  await page.route('**/api/v1/usage/history?*', (route) => (isLost ? undefined : route.continue()));
  const requested = page.waitForRequest('**/api/v1/usage/history?*');
  await openLive(page, `http://127.0.0.1:${String(front.port)}/node?name=manager-1&tab=metrics`);
  await requested;
  front.silence();
  await expect(barOf(page)).toBeVisible();
  isLost = false;
  front.switchTo(manager.url);
  await expect(page.getByRole('heading', { name: 'No data yet' })).toBeVisible();
});

test("a proxy's error is retried for a read, but a write is reported as unconfirmed", async ({ page }) => {
  const badGateway = { status: 502, contentType: 'text/html', body: 'Bad Gateway' };
  await page.route('**/api/v1/me', (route) => route.fulfill(badGateway), { times: 1 });
  await openLive(page, '/settings/cluster');
  let writes = 0;
  await page.route(
    ({ pathname }) => pathname.startsWith('/api/'),
    (route) => {
      const isWrite = route.request().method() === 'PATCH';
      writes += Number(isWrite);
      return isWrite ? route.fulfill(badGateway) : route.continue();
    },
  );
  await page.getByRole('button', { name: 'Edit failover' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Failover hold').fill('90s');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await expect(dialog.getByRole('alert')).toContainText('it may have been applied');
  await expect(dialog.getByLabel('Failover hold')).toHaveValue('90s');
  expect(writes).toBe(1);
});
