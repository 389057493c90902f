import type { Page } from '@playwright/test';

import { chooseAction, expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

/** Returns the stored drafts, cookies and local storage as text. */
async function persisted(page: Page): Promise<string> {
  return JSON.stringify(await page.context().storageState({ indexedDB: true }));
}

async function leaveAndReturn(page: Page): Promise<void> {
  await page.getByRole('link', { name: /^Infrastructure/ }).click();
  await expect(page.getByRole('heading', { name: 'Nodes', level: 1 })).toBeVisible();
  await page.goBack();
}

/** Reloads the page, and returns whether the browser asked for confirmation. */
async function reload(page: Page): Promise<boolean> {
  let isGuarded = false;
  page.once('dialog', (dialog) => {
    isGuarded = true;
    void dialog.accept();
  });
  // `page.reload()` starts in the browser process, which can miss a listener that the page has only just added.
  await Promise.all([page.waitForEvent('load'), page.evaluate(() => location.reload())]);
  return isGuarded;
}

test('text that is typed right before a reload is kept', async ({ page }) => {
  await openLive(page, '/stacks/new?way=template&template=postgres');
  page.on('dialog', (dialog) => void dialog.accept());
  const name = page.getByLabel('Stack name');
  for (const text of ['one', 'two', 'three', 'four', 'five']) {
    await name.fill(text);
    await page.reload();
    await expect(name).toHaveValue(text);
  }
});

test('a draft is kept if the browser drops the last write of a closing page', async ({ page }) => {
  await openLive(page, '/stacks/new?way=template&template=postgres');
  const name = page.getByLabel('Stack name');
  await expect(name).toHaveValue('postgres');
  await page.evaluate(() => {
    IDBTransaction.prototype.commit = function commit() {
      this.abort();
    };
  });
  await name.fill('kept');
  await reload(page);
  await expect(name).toHaveValue('kept');
  await expect.poll(() => page.evaluate(() => JSON.stringify(localStorage))).not.toContain('kept');
  expect(await persisted(page)).toContain('kept');
});

test('text that is typed as soon as a template appears is kept', async ({ page }) => {
  await page.addInitScript(() => {
    const observer = new MutationObserver(() => {
      const input = document.querySelector('input[placeholder="e.g. shop"]');
      if (input !== null) {
        observer.disconnect();
        // React ignores a value that is assigned through the element itself.
        Reflect.set(HTMLInputElement.prototype, 'value', 'early', input);
        input.dispatchEvent(new Event('input', { bubbles: true }));
      }
    });
    observer.observe(document, { childList: true, subtree: true });
  });
  await openLive(page, '/stacks/new?way=template&template=postgres');
  await expect(page.getByRole('textbox', { name: /password/i })).not.toHaveValue('');
  await expect(page.getByLabel('Stack name')).toHaveValue('early');
});

test('a template keeps its draft, and never stores or silently replaces its password', async ({ page }) => {
  await openLive(page, '/stacks/new?way=template&template=postgres');
  const [name, password] = [page.getByLabel('Stack name'), page.getByRole('textbox', { name: /password/i })];
  const notice = page.getByText('A new password was generated');
  const first = await password.inputValue();
  await leaveAndReturn(page);
  await expect(password).toHaveValue(first);
  await expect(page.getByText('Restored draft')).toBeHidden();
  await name.fill('discarded');
  await leaveAndReturn(page);
  await page.getByRole('button', { name: 'Discard draft' }).click();
  await expect(name).toHaveValue('postgres');
  await expect(password).toHaveValue(first);
  await expect(notice).toBeHidden();

  await name.fill('orders');
  await expect(page.getByText('Service names start with orders_.')).toBeVisible();
  await page.locator('.cm-content').press('Control+Home');
  await page.keyboard.insertText('# edited\n');
  await expect.poll(() => persisted(page)).toContain('# edited');
  expect(await persisted(page)).not.toContain(first);
  expect(await reload(page)).toBe(true);
  await expect(name).toHaveValue('orders');
  await expect(page.locator('.cm-content')).toContainText('# edited');
  await expect(notice).toBeVisible();

  const second = await password.inputValue();
  await expect(page.getByText(/tasks? starts?/).first()).toBeVisible();
  const request = page.waitForRequest((each) => each.method() === 'PUT');
  await page.getByRole('button', { name: 'Deploy stack' }).click();
  expect((await request).postData()).toContain(second);
  await expect(page.getByRole('dialog', { name: 'Stack orders deployed' })).toContainText(second);
  await page.getByRole('button', { name: 'I’ve saved it' }).click();
  await expect(page).toHaveURL(/\/stack\?name=orders/);
  await page.goBack();
  await expect(name).toHaveValue('postgres');
  await expect(password).not.toHaveValue(second);
  await expect(notice).toBeHidden();
});

test('attached files survive navigation, and a reload names the lost ones', async ({ page }) => {
  await openLive(page, '/stacks/new');
  const chooser = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: 'Open files' }).click();
  const file = (name: string, text: string) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(text) });
  const source = 'services:\n  web:\n    image: nginx\n    env_file: ./web.env\n';
  await (await chooser).setFiles([file('site.yaml', source), file('web.env', 'KEY=hunter2\n')]);
  const attached = page.getByRole('button', { name: 'Remove ./web.env' });
  await expect(attached).toBeVisible();
  await leaveAndReturn(page);
  await expect(attached).toBeVisible();
  await expect.poll(() => persisted(page)).toContain('lostFiles');
  expect(await persisted(page)).not.toMatch(/hunter2|attachments/);
  expect(await reload(page)).toBe(true);
  await expect(page.getByText('Open these again: web.env')).toBeVisible();
});

test('the Git form keeps its draft, with the variables in memory only', async ({ page }) => {
  await openLive(page, '/stacks/new?way=git');
  await page.getByLabel('Variables').fill('KEY=hunter2');
  await page.getByLabel('Stack name').fill('site');
  await page.getByLabel('Repository URL').fill('https://git.test/site.git');
  await leaveAndReturn(page);
  await expect(page.getByLabel('Variables')).toHaveValue('KEY=hunter2');
  await expect.poll(() => persisted(page)).toContain('site.git');
  expect(await persisted(page)).not.toContain('hunter2');
  expect(await reload(page)).toBe(true);
  await expect(page.getByLabel('Stack name')).toHaveValue('site');
  await expect(page.getByLabel('Repository URL')).toHaveValue('https://git.test/site.git');
  await expect(page.getByText('Enter the variables again')).toBeVisible();
});

test('a dialog asks before it discards typed text', async ({ page }) => {
  await openLive(page, '/volumes');
  await page.getByRole('link', { name: /^Networks/ }).click();
  const open = page.getByRole('button', { name: 'Create network' });
  const dialog = page.getByRole('dialog');
  const [name, keep] = [
    dialog.getByLabel('Name', { exact: true }),
    dialog.getByRole('button', { name: 'Keep editing' }),
  ];
  await open.click();
  await name.fill('undone');
  await name.clear();
  await page.keyboard.press('Escape');
  await expect(dialog).toBeHidden();

  await open.click();
  await name.fill('front');
  for (const dismiss of [
    () => page.keyboard.press('Escape'),
    () => page.mouse.click(5, 5),
    () => page.evaluate(() => history.back()),
  ]) {
    await dismiss();
    await expect(keep).toBeFocused();
    await page.keyboard.press('Escape');
    await expect(name).toBeFocused();
  }
  await expect(name).toHaveValue('front');
  await page.keyboard.press('Escape');
  await dialog.getByRole('button', { name: 'Discard' }).click();
  await expect(open).toBeFocused();

  await open.click();
  await name.fill('front');
  expect(await reload(page)).toBe(true);
});

test('a dialog asks before it discards a choice, or a value that a button changed', async ({ page }) => {
  const dialog = page.getByRole('dialog');
  const keep = dialog.getByRole('button', { name: 'Keep editing' });
  const expectGuard = async (undo: () => Promise<unknown>) => {
    await page.keyboard.press('Escape');
    await keep.click();
    await undo();
    await page.keyboard.press('Escape');
    await expect(dialog).toBeHidden();
  };
  await openLive(page, '/networks');
  await page.getByRole('button', { name: 'Create network' }).click();
  const checkbox = dialog.getByRole('checkbox').first();
  await checkbox.click();
  await expectGuard(() => checkbox.click());

  await openLive(page, '/settings/cluster');
  await page.getByRole('button', { name: 'Configure logs' }).click();
  const select = dialog.locator('select');
  const initial = await select.inputValue();
  await select.selectOption('local');
  await expectGuard(() => select.selectOption(initial));

  await openLive(page, '/service?name=shop_web');
  await chooseAction(page, /^Scale/);
  await dialog.getByRole('button', { name: 'Increase replicas' }).click();
  await expectGuard(() => dialog.getByRole('textbox').press('ArrowDown'));

  await openLive(page, '/images');
  await page.getByRole('button', { name: 'Pull image' }).click();
  const toggleAll = dialog.getByRole('group').getByRole('button');
  await toggleAll.click();
  await expectGuard(() => toggleAll.click());
});

test('the stack editor creates a missing secret in place', async ({ page }) => {
  await openLive(page, '/stacks/new');
  await page.getByLabel('Stack name').fill('site');
  await page.locator('.cm-content').press('Control+a');
  await page.keyboard.insertText(
    'services:\n  db:\n    image: a\n    secrets: [site_key]\nsecrets: {site_key: {external: true}}',
  );
  await expect(page.getByRole('listitem').filter({ hasText: 'secret not found' })).toContainText(/^4:\d/);
  await page.getByRole('button', { name: 'Create secret site_key' }).click();
  await page.getByLabel('Value', { exact: true }).fill('x');
  await page.getByRole('button', { name: 'Create', exact: true }).click();
  await expect(page.getByText('1 task starts')).toBeVisible();
});
