import type { Page } from '@playwright/test';

import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager, page }) => {
  await signIn(context, manager);
  await page.setViewportSize({ width: 1440, height: 900 });
});

async function expectOneScreen(page: Page): Promise<void> {
  await expect(page.locator('figure canvas')).toHaveCount(2);
  await expect(
    page.getByRole('group', { name: 'Recent events' }).getByRole('listitem').first(),
  ).toBeVisible();
  expect(await page.locator('main').evaluate((main) => main.scrollHeight - main.clientHeight)).toBe(0);
}

test.describe('with usage history', () => {
  test.use({ hasPast: true });

  test('the overview fits one screen with 0, 5 and 50 problems', async ({ page, manager }) => {
    await openLive(page, '/');
    await expect(page.locator('h1 [data-glyph]')).toHaveClass(/text-ok/);
    await expectOneScreen(page);
    await expect(page.getByRole('link', { name: 'Cluster settings' })).toBeInViewport({ ratio: 1 });
    const problems = page.getByRole('group', { name: 'Needs attention' }).getByRole('listitem');
    for (const [from, to] of [
      [0, 5],
      [5, 50],
    ] as const) {
      manager.world.createServices(
        Array.from({ length: to - from }, (_, index) => ({
          name: `gpu${String(from + index)}`,
          task: { container: { image: 'train:1' }, placement: { constraints: ['node.labels.gpu==true'] } },
          mode: { type: 'replicated', replicas: 1 },
        })),
      );
      manager.world.pass(1_000);
      await expect(problems).toHaveCount(to);
      await expect(problems.nth(4)).toBeInViewport({ ratio: 0.9 });
      await expectOneScreen(page);
    }
    await expect(page.locator('h1 [data-glyph]')).toHaveClass(/text-bad/);
    // The age is not part of the reason.
    await expect(problems.first().locator('time')).toBeVisible();
    await expect(problems.first().locator('p time')).toHaveCount(0);
  });
});

test.describe('without services', () => {
  test.use({ scenario: 'empty' });

  test('the overview starts with the sources of a first deployment', async ({ page }) => {
    await openLive(page, '/');
    await expect(page.locator('main h2').first()).toHaveText('Deploy your first application');
    const command = page.getByRole('group', { name: 'CLI command' });
    expect(await command.evaluate((code) => code.scrollWidth - code.clientWidth)).toBe(0);
    await page.getByRole('link', { name: /^Git repository/ }).click();
    await expect(page).toHaveURL('/stacks/new?way=git');
  });

  test('an address of 0.2.0 with a time range opens the Metrics page', async ({ page }) => {
    await page.goto('/?range=7d');
    await expect(page).toHaveURL('/usage?range=7d');
    await expect(page.getByRole('button', { name: '7 days' })).toHaveAttribute('aria-pressed', 'true');
  });

  test('Deploy is disabled for a viewer, with the reason', async ({ page }) => {
    await page.route('**/api/v1/me', async (route) => {
      const me = (await (await route.fetch()).json()) as { permissions: string[] };
      const permissions = me.permissions.filter((name) => name.endsWith('.read'));
      await route.fulfill({ json: { ...me, role: 'viewer', permissions } });
    });
    await openLive(page, '/');
    const deploy = page.getByRole('button', { name: 'Deploy', exact: true });
    await expect(deploy).toBeDisabled();
    await deploy.hover();
    await expect(page.getByRole('tooltip')).toContainText('Requires the permission service.write.');
  });

  test('a failed first connection is reported without a time', async ({ page }) => {
    await page.routeWebSocket(/./, (socket) => socket.close());
    await page.goto('/');
    await expect(page.getByRole('banner').getByRole('status')).toHaveText('Not connected');
  });
});
