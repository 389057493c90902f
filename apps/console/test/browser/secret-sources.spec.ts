import { FakeVault } from '../fake-manager/vault.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { signInAsAda } from './project-setup.ts';

test.use({ scenario: 'empty' });

test('rotates the SOPS key and retires the earlier one', async ({ context, page, manager, faults }) => {
  await signIn(context, manager);
  await openLive(page, '/secrets');
  await page.getByRole('link', { name: 'Sources', exact: true }).click();
  const key = page.getByRole('group', { name: 'Public key' });
  const first = await key.innerText();
  const retire = page.getByRole('button', { name: 'Retire earlier keys…' });
  await expect(retire).toBeDisabled();
  await page.getByRole('button', { name: 'Rotate key…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Rotate' }).click();
  await expect(key).not.toHaveText(first);
  await expect(page.getByText(first)).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await retire.click();
  await page.getByRole('dialog').getByRole('button', { name: 'Retire' }).click();
  await expect(page.getByText(first)).toBeHidden();
  expect(faults).toEqual([]);
});

test.describe('with a Vault server', () => {
  const vault = new FakeVault();
  test.afterEach(() => {
    vault.stop();
  });

  test('connects, creates a secret, and shows a failed check', async ({ context, page, manager, faults }) => {
    vault.values.set('secret/shop', { password: 'one' });
    await signIn(context, manager);
    await openLive(page, '/secrets?tab=sources');
    await page.getByRole('button', { name: 'Connect…' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Address').fill('vault');
    await expect(dialog.getByLabel('Address')).toHaveAccessibleDescription(/Enter a URL/);
    await dialog.getByLabel('Address').fill(await vault.start());
    await dialog.getByLabel('Token', { exact: true }).fill('expired');
    await page.keyboard.press('Enter');
    await expect(dialog.getByRole('alert')).toContainText('the token is wrong');
    expect(await axeViolations(page)).toEqual([]);
    await dialog.getByLabel('Token', { exact: true }).fill(vault.token);
    await page.keyboard.press('Enter');
    await expect(page.getByText('No secret follows Vault yet')).toBeVisible();

    await page.getByRole('button', { name: 'Create secret' }).click();
    await dialog.getByLabel('Name').fill('db_password');
    await dialog.getByRole('button', { name: 'Vault' }).click();
    await dialog.getByLabel('Vault reference').fill('secret/shop#password');
    await dialog.getByRole('button', { name: 'Create' }).click();
    const secrets = page.getByRole('list', { name: 'Secrets from Vault' });
    await page.getByRole('button', { name: 'Check now' }).click();
    await expect(secrets).toContainText(/db_password.*Up to date/);
    vault.values.clear();
    await page.getByRole('button', { name: 'Check now' }).click();
    await expect(secrets).toContainText(/Check failed.*does not exist in Vault/);
    expect(await axeViolations(page)).toEqual([]);

    await page.getByRole('button', { name: 'Disconnect…' }).click();
    await dialog.getByRole('button', { name: 'Disconnect' }).click();
    await expect(page.getByRole('button', { name: 'Connect…', exact: true })).toBeVisible();
    expect(faults).toEqual([]);
  });
});

test('an operator cannot change the sources', async ({ page, manager }) => {
  await signInAsAda(page, manager, 'operator');
  await openLive(page, '/secrets?tab=sources');
  await expect(page.getByRole('button', { name: 'Rotate key…' })).toBeDisabled();
  await expect(page.getByRole('button', { name: 'Connect…' })).toBeDisabled();
});
