import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(({ context, manager }) => signIn(context, manager));

test('sets a quota, shows its violation, and removes it', async ({ page }) => {
  await openLive(page, '/project?name=default');
  await expect(page.getByText('This project has no quota.')).toBeVisible();
  const dialog = page.getByRole('dialog');
  const save = dialog.getByRole('button', { name: 'Save' });
  await page.getByRole('button', { name: 'Edit quota' }).click();
  await dialog.getByLabel('Tasks').fill('many');
  await expect(dialog.getByText('Enter a value such as 40.')).toBeVisible();
  await dialog.getByLabel('Tasks').fill('1');
  await dialog.getByLabel('Allowed ports').fill('9-1');
  await save.click();
  await expect(dialog.getByText(/must be a port or a range/).first()).toBeVisible();
  await dialog.getByLabel('Allowed ports').fill('1-65535');
  await save.click();
  await expect(page.getByText(/^Tasks: the usage is \d+, and the limit is 1\.$/)).toBeVisible();
  await expect(page.getByRole('img', { name: /^Tasks \d+ of 1$/ })).toBeVisible();

  await page.getByRole('button', { name: 'Edit quota' }).click();
  await dialog.getByLabel('Tasks').clear();
  await dialog.getByLabel('Allowed ports').clear();
  await save.click();
  await expect(page.getByText('This project has no quota.')).toBeVisible();
});
