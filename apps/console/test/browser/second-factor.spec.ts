import { execFileSync } from 'node:child_process';

import type { Page } from '@playwright/test';

import { PASSWORD } from '../fake-manager/password.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).last().click();

/** Returns the code that an authenticator app shows in `seconds` from now. */
function codeOf(secret: string, seconds = 0): string {
  const now = `now + ${String(seconds)} seconds`;
  return execFileSync('oathtool', ['--totp', '--base32', '--now', now, secret], { encoding: 'utf8' }).trim();
}

async function enterPassword(page: Page, username = 'admin'): Promise<void> {
  await page.getByLabel('Username').fill(username);
  await page.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await press(page, 'Sign in');
}

async function saveRecoveryCodes(page: Page): Promise<string[]> {
  const items = page.getByRole('list', { name: 'Recovery codes' }).getByRole('listitem');
  await expect(items).toHaveCount(10);
  const codes = await items.allTextContents();
  await press(page, 'I’ve saved them');
  return codes;
}

async function confirmTotp(page: Page): Promise<string> {
  const secret = (await page.getByRole('group', { name: 'Secret key' }).textContent()) ?? '';
  expect(await axeViolations(page)).toEqual([]);
  await page.getByLabel('Code from the app').fill(codeOf(secret));
  await press(page, 'Verify code');
  return secret;
}

test('an administrator requires a second factor, enrolls on the same page, and signs in with a code', async ({
  page,
  context,
  manager,
  faults,
}) => {
  await signIn(context, manager);
  await openLive(page, '/settings/cluster');
  await press(page, 'Change requirement');
  await page.getByLabel('Requirement').selectOption('admins');
  await press(page, 'Change requirement');
  await enterPassword(page);
  await expect(page.getByRole('button', { name: 'Add passkey' })).toHaveAttribute('aria-disabled', 'true');
  await expect(page.getByText('Browsers do not allow passkeys on an IP address').last()).toBeVisible();
  await press(page, 'Set up authenticator app');
  const secret = await confirmTotp(page);
  await saveRecoveryCodes(page);
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await expect(page.getByText('Required for administrators')).toBeVisible();

  await context.clearCookies();
  await page.goto('/login');
  await enterPassword(page);
  await page.getByLabel('Authentication code').fill(codeOf(secret, 600));
  await press(page, 'Verify code');
  await expect(page.getByText('The code is incorrect.')).toBeVisible();
  await page.getByLabel('Authentication code').fill(codeOf(secret, 30));
  await press(page, 'Verify code');
  await expect(page).toHaveURL(`${manager.url}/`);
  // The browser logs each socket that the ended session could not open.
  expect(faults.splice(0).filter((fault) => !fault.includes('HTTP Authentication failed'))).toEqual([]);
});

test('a user adds a passkey, signs in with it, and removes it', async ({
  page,
  context,
  manager,
  faults,
}) => {
  const origin = manager.url.replace('127.0.0.1', 'localhost');
  const devTools = await context.newCDPSession(page);
  await devTools.send('WebAuthn.enable');
  await devTools.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    },
  });
  const dialog = page.getByRole('dialog');
  await page.goto(`${origin}/login?next=/me`);
  await enterPassword(page);
  await press(page, 'Add passkey');
  await dialog.getByLabel('Password').fill('not the password');
  await press(page, 'Continue');
  await expect(dialog.getByText('The password is incorrect.')).toBeVisible();
  await dialog.getByLabel('Password').fill(PASSWORD);
  await press(page, 'Continue');
  await dialog.getByLabel('Passkey name').fill('Laptop');
  await press(page, 'Create passkey');
  const [code = ''] = await saveRecoveryCodes(page);

  await page.goto(`${manager.url}/login`);
  await enterPassword(page);
  await expect(page.getByText(`Your passkeys work only at ${origin}.`)).toBeVisible();
  await page.getByLabel('Recovery code').fill(code);
  await press(page, 'Verify code');
  await expect(page).toHaveURL(`${manager.url}/`);

  await context.clearCookies();
  await page.goto(`${origin}/login?next=/me`);
  await enterPassword(page);
  await press(page, 'Use passkey');
  await expect(page.getByText('9 recovery codes left.')).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await press(page, 'Remove Laptop');
  await dialog.getByLabel('Password').fill(PASSWORD);
  await press(page, 'Use passkey');
  await expect(
    page.getByText('This account is protected only by your password.', { exact: false }),
  ).toBeVisible();
  await expect(page.getByRole('button', { name: 'Remove Laptop' })).toHaveCount(0);
  expect(faults).toEqual([]);
});

test('an invited user must enroll, and an administrator resets the factor', async ({
  page,
  context,
  manager,
  faults,
}) => {
  await manager.admin.call('createUser', { body: { name: 'ada', role: 'viewer' } });
  const { token } = await manager.admin.call('createPasswordLink', { params: { user: 'ada' } });
  await manager.admin.call('patchCluster', { body: { requireSecondFactor: 'all' } });
  await page.goto(`/welcome#token=${token}&name=ada`);
  await page.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await press(page, 'Save and sign in');
  await press(page, 'Set up authenticator app');
  await confirmTotp(page);
  await saveRecoveryCodes(page);
  await expect(page).toHaveURL(`${manager.url}/`);

  const { cluster } = manager.world;
  cluster.commit((tx) => tx.patch('cluster', cluster.clusterId, { requireSecondFactor: 'off' }));
  await signIn(context, manager);
  await openLive(page, '/access/users');
  await expect(page.getByRole('row', { name: /ada.*Authenticator app/ })).toBeVisible();
  await press(page, 'Actions for ada');
  await page.getByRole('menuitem', { name: 'Reset second factor' }).click();
  await press(page, 'Reset second factor');
  await expect(page.getByRole('row', { name: /ada.*None/ })).toBeVisible();
  expect(faults).toEqual([]);
});
