import { deploySite } from './applications.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager, page }) => {
  await signIn(context, manager);
  await page.setViewportSize({ width: 1440, height: 900 });
});

test.describe('with problems', () => {
  test.use({ scenario: 'trouble' });

  test('the home page shows each problem once, and failing applications first', async ({ page }) => {
    await openLive(page, '/');
    await expect(page.locator('h1 [data-glyph]')).toHaveClass(/text-bad/);
    const rows = page.locator('tr[data-row]');
    await expect(rows.first()).toContainText('gpu_trainer');
    await expect(rows.nth(4)).toBeInViewport();
    await expect(page.locator('main [data-finding]').filter({ hasText: 'No suitable node' })).toHaveCount(1);
    const others = page.locator('li[data-finding]');
    await expect(others).toContainText(['Node worker-4 is down.', 'Backups']);
    await expect(others.filter({ hasText: 'Crash loop' })).toHaveCount(0);
  });
});

test('the sidebar has eight entries, and the other pages are tabs', async ({ page }) => {
  await openLive(page, '/');
  const sidebar = page.getByRole('navigation', { name: 'Main navigation' });
  await expect(sidebar.getByRole('listitem')).toHaveCount(8);
  await sidebar.getByRole('link', { name: 'Infrastructure' }).click();
  await page
    .getByRole('navigation', { name: 'Infrastructure' })
    .getByRole('link', { name: 'Images' })
    .click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Images');
  await expect(sidebar.locator('[aria-current]')).toHaveText('Infrastructure');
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

  test('a row has the address, health, traffic and last deployment of a stack', async ({
    page,
    manager,
    faults,
  }) => {
    await deploySite(manager, 'shop/web:1');
    await openLive(page, '/');
    const cells = page.locator('tr[data-row]').getByRole('cell');
    await expect(cells).toContainText([
      'shop2 services',
      /./,
      'shop.test',
      /\d+ req\/s.+% errors/,
      '3/3',
      /Live.+by admin/,
    ]);
    await expect(cells.getByRole('link', { name: /^shop\.test/ })).toHaveAttribute(
      'href',
      'https://shop.test',
    );
    await cells.getByRole('link', { name: 'Live' }).click();
    await expect(page).toHaveURL(/\/stack\?name=shop&tab=deployments&deployment=/);
    expect(faults).toEqual([]);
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
