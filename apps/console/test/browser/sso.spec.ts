import { TestProvider } from '../../../manager/test/test-provider.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test('an administrator sets up single sign-on, and a user approves a CLI login with it', async ({
  page,
  context,
  manager,
  faults,
}) => {
  const provider = await TestProvider.start([manager.url]);
  try {
    provider.accounts.set('s1', { preferred_username: 'ada', groups: ['dev'] }).set('s2', { groups: [] });
    await signIn(context, manager);
    await openLive(page, '/access/sso');
    await page.getByRole('button', { name: 'Set up single sign-on' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Issuer URL').fill(provider.issuer);
    await dialog.getByLabel('Client ID').fill(provider.settings.clientId);
    await dialog.getByLabel('Client secret').fill(provider.settings.clientSecret);
    await dialog.getByLabel('Provider name').fill('Acme');
    await dialog.getByLabel('Allowed groups').fill('dev');
    await dialog.getByLabel('Role mappings').fill('dev');
    await dialog.getByRole('button', { name: 'Save and test' }).click();
    await expect(dialog.getByLabel('Role mappings')).toHaveAttribute('aria-invalid', 'true');
    await dialog.getByLabel('Role mappings').fill('dev = deployer');
    await dialog.getByRole('button', { name: 'Save and test' }).click();
    await expect(page.getByText('The connection test passed')).toBeVisible();
    await expect(page.getByRole('main').getByText('Healthy', { exact: true })).toBeVisible();
    expect(await axeViolations(page)).toEqual([]);

    provider.failing.set('/jwks', 404);
    await page.getByRole('button', { name: 'Test connection' }).click();
    await expect(page.getByText('The connection test failed')).toBeVisible();
    await expect(page.getByRole('main').getByText('Healthy', { exact: true })).toHaveCount(0);
    provider.failing.clear();
    await manager.admin.call('testSso');

    const signInAs = async (account: string, url: string): Promise<void> => {
      await page.goto('about:blank');
      await context.clearCookies();
      await page.goto(url);
      await page.getByRole('button', { name: 'Sign in with Acme' }).click();
      await page.getByLabel('Account').fill(account);
      await page.getByRole('button', { name: 'Continue' }).click();
    };
    await signInAs('s2', '/');
    await expect(page.getByText('the account is in none of the allowed groups')).toBeVisible();
    expect(page.url()).not.toContain('code=');
    expect(await axeViolations(page)).toEqual([]);

    const body = { hostname: 'laptop', origin: manager.url, days: 30 };
    const { url, userCode, deviceCode } = await manager.admin.call('startCliLogin', { body });
    await signInAs('s1', url);
    await page.getByLabel('Code').fill('WRONG');
    await page.getByRole('button', { name: 'Continue' }).click();
    await expect(page.getByText('The code is wrong')).toBeVisible();
    await page.getByLabel('Code').fill(userCode);
    await page.getByRole('button', { name: 'Continue' }).click();
    await expect(page.getByText(/laptop .* as ada for 30 days/)).toBeVisible();
    expect(await axeViolations(page)).toEqual([]);
    await page.getByRole('button', { name: 'Approve' }).click();
    await expect(page.getByText('The login is approved')).toBeVisible();
    const { login } = await manager.admin.call('pollCliLogin', { body: { deviceCode } });
    expect(login).toMatchObject({ user: 'ada', role: 'deployer' });

    await openLive(page, '/me');
    await expect(page.getByRole('main').getByText('deployer')).toBeVisible();
    await expect(page.getByLabel('Current password')).toHaveCount(0);
    // Without the consent prompt, this provider issues no refresh token.
    expect((await manager.admin.call('getSso')).item?.error).toContain('no refresh token');
    expect(faults).toEqual([]);
  } finally {
    await provider.stop();
  }
});
