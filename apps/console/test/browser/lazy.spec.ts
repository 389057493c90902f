import { expect, openLive, signIn, test } from './fixture.ts';

test('lazily loaded parts appear on a device that has no time for background rendering', async ({
  context,
  manager,
  page,
}) => {
  await signIn(context, manager);
  await openLive(page, '/logs?services=mailer');
  await expect(page.getByRole('log')).toContainText('mailer.2');
  // React schedules all renders except urgent ones through a message channel.
  await page.evaluate(() => {
    MessagePort.prototype.postMessage = () => undefined;
  });

  await page.getByRole('button', { name: 'Pin to dock' }).click();
  await expect(
    page.getByRole('region', { name: 'Dock' }).getByRole('region', { name: 'Logs' }),
  ).toBeVisible();

  await page.keyboard.press('?');
  await expect(page.getByRole('dialog', { name: 'Shortcuts for this page' })).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(page.getByRole('dialog')).toBeHidden();

  await page.keyboard.press('Control+k');
  await expect(page.getByRole('dialog').getByRole('combobox')).toBeFocused();
});
