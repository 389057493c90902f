import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('the rotation dialog stays open while services are pending', async ({ page, manager }) => {
  const { item } = await manager.admin.call('createSecret', { body: { name: 'shared', data: btoa('old') } });
  const file = { name: 'shared', uid: '0', gid: '0', mode: 0o444 };
  const secrets = [{ secretId: item.id, secretName: 'shared', file }];
  for (const name of ['first', 'second']) {
    await manager.admin.call('createService', {
      body: {
        name,
        task: { container: { image: 'busybox:1.37', secrets } },
        mode: { type: 'replicated', replicas: 1 },
        // Longer than the rest of the test.
        update: { monitorNs: 60e9 },
      },
    });
  }
  await openLive(page, '/secrets');
  await page.getByRole('button', { name: 'Rotate shared' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Value', { exact: true }).fill('new');
  await dialog.getByRole('button', { name: 'Save and update 2 services' }).click();
  await expect(dialog.getByText('updating')).toBeVisible();
  await expect(dialog.getByText('pending')).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(dialog.getByRole('button', { name: 'Close' })).toHaveCount(0);
  await dialog.getByRole('button', { name: 'Stop after this service' }).click();
  await expect(dialog).toBeHidden();
});

test('cannot save a config rotation with an unchanged or binary value', async ({ page, manager }) => {
  await manager.admin.call('createConfig', { body: { name: 'blob', data: btoa('\u00ff\u00fe') } });
  await openLive(page, '/configs');
  await page.getByRole('button', { name: 'Rotate infra_prometheus_yml' }).click();
  const dialog = page.getByRole('dialog');
  const text = dialog.getByLabel('Value', { exact: true });
  const store = dialog.getByRole('button', { name: /^Save/ });
  await expect(text).toHaveValue(/scrape_configs/);
  await expect(store).toHaveAttribute('aria-disabled', 'true');
  await text.fill('scrape_configs: []');
  await expect(store).not.toHaveAttribute('aria-disabled', 'true');
  await dialog.getByRole('button', { name: 'Cancel' }).click();
  await page.getByRole('button', { name: 'Rotate blob' }).click();
  await expect(dialog.getByText('This config contains binary data.')).toBeVisible();
  await expect(store).toHaveAttribute('aria-disabled', 'true');
});

test('a removed file can be picked again', async ({ page }) => {
  const key = { name: 'server.key', mimeType: 'text/plain', buffer: Buffer.from('key') };
  await openLive(page, '/secrets');
  await page.getByRole('button', { name: 'Create secret' }).click();
  const dialog = page.getByRole('dialog');
  const field = dialog.getByLabel('Load from file');
  await field.setInputFiles(key);
  await expect(dialog.getByText('server.key')).toBeVisible();
  // Browsers fire `change` only if the selection differs from the field's value.
  await expect(field).toHaveValue('');
  await dialog.getByRole('button', { name: 'Remove' }).click();
  await expect(dialog.getByText('server.key')).toHaveCount(0);
  await field.setInputFiles(key);
  await expect(dialog.getByText('server.key')).toBeVisible();
});

test('never shows a stale config diff for a newly selected version', async ({ page, manager }) => {
  const name = 'rules';
  await manager.admin.call('createConfig', { body: { name, data: btoa('first: 1\n') } });
  await manager.admin.call('rotateConfig', { params: { config: name }, body: { data: btoa('second: 2\n') } });
  await openLive(page, '/configs');
  await page.getByRole('button', { name: `Versions of ${name}`, exact: true }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('button', { name: 'Compare with…' }).click();
  const compared = dialog.getByRole('region', { name: 'Version comparison' });
  await expect(compared.getByText('second: 2')).toBeVisible();
  let release: () => void = () => undefined;
  const held = new Promise<void>((resolve) => {
    release = resolve;
  });
  await page.route('**/api/v1/configs/*', async (route) => {
    await held;
    await route.continue();
  });
  await compared.getByLabel('Compare', { exact: true }).selectOption(name);
  await expect(compared.getByText('second: 2')).toHaveCount(0);
  release();
  await expect(compared.getByText('The values are identical.')).toBeVisible();
});

test('the service form sets a secret variable and peer discovery', async ({ page, manager }) => {
  await manager.admin.call('createSecret', { body: { name: 'db-password', data: btoa('hunter2') } });
  await manager.admin.call('createNetwork', { body: { name: 'peers' } });
  const task = {
    container: { image: 'busybox:1.37', env: ['DB_PASSWORD=old'] },
    networks: [{ target: 'peers' }],
  };
  await manager.admin.call('createService', {
    body: { name: 'kv', task, mode: { type: 'replicated', replicas: 3 } },
  });
  await openLive(page, '/deploy?service=kv');
  await page.locator('summary', { hasText: 'Networks' }).click();
  await page.getByLabel('Peer discovery').check();
  await page.locator('summary', { hasText: 'Secrets' }).click();
  await page.getByRole('group', { name: 'Secrets' }).getByRole('combobox').selectOption('db-password');
  await page.getByLabel('Type of db-password').selectOption('Environment variable');
  await expect(page.getByRole('alert').getByText('DB_PASSWORD is set both').first()).toBeVisible();
  await page.getByLabel('Variable name of db-password').fill('PGPASSWORD');
  await page.locator('button[type=submit]').click();
  await expect(page).toHaveURL(/service\?name=kv/);
  await openLive(page, '/service?name=kv&tab=config');
  await expect(page.getByText('1.kv … 3.kv (peer discovery')).toBeVisible();
  await page.getByRole('link', { name: 'Variables', exact: true }).click();
  await expect(page.getByLabel('Variable name of db-password')).toHaveValue('PGPASSWORD');
});
