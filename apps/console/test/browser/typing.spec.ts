import type { Locator, Page } from '@playwright/test';

import { Prng } from '@skep/kernel';

import { expect, holdScript, openLive, pressOnAppear, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

/** Presses keys one by one, 70 to 200 ms apart, in the focused element. */
async function typeLikeAPerson(page: Page, text: string, seed: number): Promise<void> {
  const prng = new Prng(seed);
  for (const key of text) {
    await page.keyboard.press(key === '\n' ? 'Enter' : key);
    await page.waitForTimeout(70 + prng.nextInt(131));
  }
}

async function typeInto(page: Page, field: Locator, text: string, seed: number): Promise<void> {
  await field.click();
  await typeLikeAPerson(page, text, seed);
  await expect(field).toBeFocused();
  await expect(field).toHaveValue(text);
}

test('a list filter keeps every character, updates the URL, and follows Back', async ({ page }) => {
  await openLive(page, '/services');
  await typeInto(page, page.getByRole('searchbox'), 'shop_worker', 1);
  await expect(page).toHaveURL(/q=shop_worker/);
  await expect(page.locator('tr[data-row]')).toHaveCount(1);
  await page.getByRole('link', { name: 'shop_worker' }).click();
  await expect(page.getByRole('heading', { name: 'shop_worker' })).toBeVisible();
  await page.goBack();
  await expect(page.getByRole('searchbox')).toHaveValue('shop_worker');
  await page.getByRole('link', { name: /^Services/ }).click();
  await expect(page.getByRole('searchbox')).toHaveValue('');
});

test('every field type of the deploy form keeps its input, and sections stay open', async ({
  page,
  manager,
}) => {
  await openLive(page, '/deploy');
  await typeInto(page, page.getByLabel('Image', { exact: true }), 'nginx:alpine', 2);
  await page.locator('summary', { hasText: 'Storage' }).click();
  await page.getByRole('button', { name: 'Add mount' }).click();
  await typeInto(page, page.getByLabel('Target of mount 1'), '/srv/gs', 3);
  await typeInto(page, page.getByLabel('Source of mount 1'), 'data', 4);
  await page.locator('summary', { hasText: 'Resources' }).click();
  await typeInto(page, page.getByLabel('CPU reservation'), '0.5', 5);
  await typeInto(page, page.getByLabel('Memory limit'), '1.5G', 6);
  await typeInto(page, page.getByLabel('Name of variable 1'), 'NGS', 7);
  await typeInto(page, page.getByLabel('Value of NGS'), 'gs=2', 7);
  await page.locator('summary', { hasText: 'Labels' }).click();
  await typeInto(page, page.getByRole('textbox', { name: 'Labels', exact: true }), 'gs=n', 8);
  await page.getByRole('textbox', { name: 'Replicas' }).fill('');
  await typeInto(page, page.getByRole('textbox', { name: 'Replicas' }), '3', 9);
  await expect(page).toHaveURL(/\/deploy$/);
  await page.getByRole('button', { name: 'Create and start 3 tasks' }).click();
  await expect
    .poll(() => manager.world.service('nginx')?.spec)
    .toMatchObject({
      labels: { gs: 'n' },
      mode: { replicas: 3 },
      task: {
        container: { env: ['NGS=gs=2'], mounts: [{ source: 'data', target: '/srv/gs' }] },
        resources: { reservations: { nanoCpus: 5e8 }, limits: { memoryBytes: 1.5 * 1024 ** 3 } },
      },
    });
});

test('the editor takes over the text and cursor typed before it loaded', async ({ page }) => {
  const releaseEditor = await holdScript(page, 'cm-content');
  await openLive(page, '/stacks/new');
  const field = page.getByRole('textbox', { name: 'Compose file' });
  await field.fill('services:\n  web:\n    image: nginx\n');
  await field.press('Control+Home');
  await page.keyboard.type('# mi');
  releaseEditor();
  await expect(page.locator('.cm-content')).toBeFocused();
  await page.keyboard.type('ne ');
  await expect(page.locator('.cm-line').first()).toHaveText('# mine services:');
});

test('the filter shortcut works as soon as the filter is visible', async ({ page }) => {
  await openLive(page, '/service?name=shop_web');
  await pressOnAppear(page, '[role=searchbox]', '/');
  await page.keyboard.press('3');
  await expect(page.getByRole('searchbox')).toBeFocused();
});

test('page shortcuts work as soon as the page is visible', async ({ page }) => {
  await openLive(page, '/nodes');
  await pressOnAppear(page, 'tr[data-row] a[href^="/service?"]', 'n');
  await page.keyboard.type('gs');
  await expect(page).toHaveURL(/\/deploy/);
});

test('keys typed after a field loses the focus do not trigger shortcuts', async ({ page }) => {
  await openLive(page, '/services');
  await page.getByRole('searchbox').click();
  await typeLikeAPerson(page, 'we', 10);
  await page.getByRole('searchbox').evaluate((element) => {
    (element as HTMLElement).blur();
  });
  await typeLikeAPerson(page, 'ngn', 11);
  await expect(page).toHaveURL(/\/services/);
});
