import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('navigates lists, rows and tabs by keyboard', async ({ page }) => {
  await openLive(page, '/');
  await page.keyboard.press('g');
  await page.keyboard.press('s');
  await expect(page).toHaveURL(/\/services/);
  await page.locator('tr[data-row]').first().waitFor();
  await page.keyboard.press('j');
  await expect(page.locator('tr[data-row]').first()).toBeFocused();
  await page.keyboard.press('j');
  // The keys of a row also work on its link.
  await page.locator('tr[data-row]').nth(1).getByRole('link').first().focus();
  await page.keyboard.press('j');
  await expect(page.locator('tr[data-row]').nth(2)).toBeFocused();
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL(/\/service\?name=/);
  // The URL changes before the new page registers its shortcuts.
  const name = new URL(page.url()).searchParams.get('name') ?? '';
  await expect(page.getByRole('heading', { level: 1, name })).toBeVisible();
  await page.keyboard.press('3');
  await expect(page).toHaveURL(/tab=logs/);
  await expect(page.getByRole('region', { name: 'Logs' }).getByRole('searchbox')).toBeVisible();
  await page.keyboard.press('/');
  await expect(page.getByRole('searchbox')).toBeFocused();
});

test('Back returns to the previous tab, and the arrow keys change the replicas', async ({ page }) => {
  await openLive(page, '/service?name=shop_web&tab=events');
  await page.getByRole('main').getByRole('link', { name: 'Settings', exact: true }).click();
  await expect(page).toHaveURL(/tab=config/);
  await page.goBack();
  await expect(page).toHaveURL(/name=shop_web&tab=events/);
  await openLive(page, '/deploy');
  const replicas = page.getByRole('textbox', { name: 'Replicas', exact: true });
  await replicas.press('ArrowUp');
  await replicas.press('ArrowUp');
  await replicas.press('ArrowDown');
  await expect(replicas).toHaveValue('2');
});

test('the command palette navigates by fuzzy search', async ({ page }) => {
  await openLive(page, '/');
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox').fill('logs shop_w');
  await expect(page.getByRole('option').first()).toContainText('Logs of shop_web');
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL(/name=shop_web&tab=logs/);
  await expect(page.locator('main h1')).toBeFocused();
});

test('input typed before the palette loads goes to the palette and triggers no shortcut', async ({
  page,
}) => {
  await page.route('**/*.js', async (route) => {
    await new Promise((resolve) => setTimeout(resolve, 100));
    await route.continue();
  });
  await openLive(page, '/service?name=shop_web');
  await page.keyboard.press('Control+k');
  await page.keyboard.type('re#start');
  await page.keyboard.press('Backspace');
  await expect(page.getByRole('combobox')).toHaveValue('re#star');
  await page.keyboard.type('t');
  await expect(page.getByRole('combobox')).toHaveValue('re#start');
  await expect(page.getByRole('dialog')).toHaveCount(1);
});

test('shortcuts open the shortcut help and the activity feed', async ({ page }) => {
  await openLive(page, '/secrets');
  const row = page.locator('tr[data-row]').first();
  await row.focus();
  await page.keyboard.press('?');
  const keys = page.getByRole('dialog', { name: 'Shortcuts for this page' });
  await expect(keys.getByText('Rotate')).toBeVisible();
  await expect(keys.getByText('Wrap log lines')).toHaveCount(0);
  await page.keyboard.press('Escape');
  await expect(row).toBeFocused();
  await page.keyboard.press('a');
  await expect(page.getByRole('dialog', { name: 'Activity' })).toBeVisible();
});

test('the palette offers actions on the current service and opens their dialogs', async ({ page }) => {
  await openLive(page, '/service?name=shop_worker');
  await page.keyboard.press('Control+k');
  const options = page.getByRole('option');
  await expect(options.nth(1)).toContainText('Scale shop_worker');
  await page.getByRole('combobox').fill('@');
  await expect(options.first()).toContainText('node');
  await page.getByRole('combobox').fill('> restart shop_worker');
  await page.keyboard.press('Enter');
  const dialog = page.getByRole('dialog', { name: 'Restart shop_worker' });
  await expect(dialog.getByRole('button', { name: 'Restart' })).toBeVisible();
});

test('the palette returns the focus to the previous row', async ({ page }) => {
  await openLive(page, '/services');
  const row = page.locator('tr[data-row]').first();
  await row.focus();
  await page.keyboard.press('Control+k');
  await expect(page.getByRole('combobox')).toBeFocused();
  await page.keyboard.press('Escape');
  await expect(row).toBeFocused();
});

test('a menu opens on the first key press or click, and returns the focus', async ({ page, faults }) => {
  await openLive(page, '/service?name=shop_web');
  const button = page.getByRole('button', { name: 'Actions for shop_web' });
  await button.press('Enter');
  await expect(page.getByRole('menuitem').first()).toBeFocused();
  await page.keyboard.press('Escape');
  await expect(button).toBeFocused();
  await button.click();
  await expect(page.getByRole('menu')).toBeVisible();
  await button.click();
  await expect(page.getByRole('menu')).toBeHidden();
  expect(faults).toEqual([]);
});

test('a tooltip appears on keyboard focus, and Escape dismisses it', async ({ page, faults }) => {
  await openLive(page, '/service?name=shop_web');
  const button = page.getByRole('button', { name: 'Actions for shop_web' });
  await button.focus();
  await expect(page.getByRole('tooltip')).toHaveText('Actions for shop_web');
  await expect(button).toHaveAccessibleDescription('Actions for shop_web');
  await page.keyboard.press('Escape');
  await expect(page.getByRole('tooltip')).toBeHidden();
  await expect(button).toBeFocused();
  expect(faults).toEqual([]);
});

test('in a narrow window the sidebar collapses to icons with tooltips', async ({ page }) => {
  await page.setViewportSize({ width: 1100, height: 800 });
  await openLive(page, '/');
  const link = page
    .getByRole('navigation', { name: 'Main navigation' })
    .getByRole('link', { name: 'Domains' });
  expect((await link.boundingBox())?.width).toBeLessThan(56);
  await link.focus();
  await expect(page.getByRole('tooltip')).toHaveText('Domains');
});
