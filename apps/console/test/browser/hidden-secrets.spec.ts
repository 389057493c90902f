import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'empty' });

const sourceOf = (password: string): string => `services:
  web:
    image: nginx:1.30
    environment:
      DB_PASSWORD: ${password}
      DATABASE_URL: postgres://app:${password}@db/app
`;

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
  for (const password of ['hunter1', 'hunter2']) {
    await manager.admin.call('deployStack', {
      params: { stack: 'shop' },
      body: { source: sourceOf(password) },
    });
  }
});

for (const url of ['/service?name=shop_web&tab=yaml', '/stack?name=shop&tab=source']) {
  test(`${url} hides secrets until the user shows them`, async ({ page }) => {
    await openLive(page, url);
    const main = page.getByRole('main');
    await expect(main).toContainText('postgres://app:••••••••@db/app');
    await expect(main).not.toContainText('hunter');
    await main
      .getByRole('button', { name: /^Show values/ })
      .first()
      .click();
    await expect(main).toContainText('hunter2');
  });
}

test('the revisions of a service hide secrets', async ({ page }) => {
  await openLive(page, '/service?name=shop_web&tab=revisions');
  await expect(page.getByRole('main')).toContainText('DB_PASSWORD=••••••••');
  await expect(page.getByRole('main')).not.toContainText('hunter');
});

test('the plan and the file diff of an edit hide secrets', async ({ page }) => {
  await openLive(page, '/service?name=shop_web&tab=variables');
  await page.getByRole('textbox', { name: 'Value of DB_PASSWORD', exact: true }).fill('hunter3');
  await page.getByRole('button', { name: 'Review and deploy' }).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('DB_PASSWORD=••••••••');
  await expect(dialog).toContainText('DB_PASSWORD: ••••••••');
  await expect(dialog).not.toContainText('hunter');
});
