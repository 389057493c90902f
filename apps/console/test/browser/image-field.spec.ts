import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

const API = 'registry.example.net/shop/api';

test('completes tags, and warns about one that does not exist', async ({ context, page, manager }) => {
  await signIn(context, manager);
  await openLive(page, '/service?name=shop_api');
  await page.getByRole('button', { name: 'Deploy new image' }).click();
  const dialog = page.getByRole('dialog');
  const image = dialog.getByRole('combobox', { name: 'Image' });
  // A tag that is picked without typing counts as input.
  await image.click();
  await dialog.getByRole('option', { name: '3.0.0' }).waitFor();
  await image.press('ArrowDown');
  await image.press('Enter');
  await image.press('Escape');
  await dialog.getByRole('button', { name: 'Keep editing' }).click();
  await image.fill(`${API}:2.5`);
  await expect(dialog.getByRole('option')).toHaveText(['2.5.1', '2.5.0']);
  await expect(image).toHaveAttribute('aria-expanded', 'true');
  await expect(dialog.getByText('was not found in its registry')).toBeAttached();
  expect(await axeViolations(page)).toEqual([]);
  // Escape closes the list and not the dialog.
  await image.press('Escape');
  await expect(image).toHaveAttribute('aria-expanded', 'false');
  await image.fill(`${API}:2.5.9`);
  await expect(dialog.getByText('closest tags: 2.5.1, 2.5.0')).toBeVisible();
  await image.fill(`${API}:`);
  await image.press('ArrowDown');
  await image.press('Enter');
  await expect(image).toHaveValue(`${API}:3.0.0`);
  await expect(dialog.getByText('was not found in its registry')).toHaveCount(0);
  await expect(dialog.getByRole('button', { name: 'Deploy image' })).toBeEnabled();
});
