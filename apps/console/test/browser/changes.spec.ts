import type { Page } from '@playwright/test';

import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('pauses and resumes a rollout', async ({ page, manager }) => {
  await openLive(page, '/service?name=shop_api');
  await page.getByRole('button', { name: 'Deploy new image' }).click();
  await page.getByRole('combobox', { name: 'Image' }).fill('registry.example.net/shop/api:2.5.0');
  await page.getByRole('button', { name: 'Deploy image' }).click();
  const rollout = page.getByRole('region', { name: 'Update', exact: true });
  await rollout.getByRole('button', { name: 'Pause' }).click();
  await expect(rollout.getByRole('button', { name: 'Resume' })).toBeVisible();
  expect(manager.world.service('shop_api')?.updateStatus?.state).toBe('paused');
  await rollout.getByRole('button', { name: 'Resume' }).click();
  await expect(rollout.getByRole('button', { name: 'Pause' })).toBeVisible();
});

test('undoes a scale operation with a shortcut', async ({ page, manager }) => {
  const before = manager.world.service('shop_worker')?.spec;
  await openLive(page, '/services');
  await page.locator('tr[data-row]', { hasText: 'shop_worker' }).focus();
  await page.keyboard.press('s');
  await page.getByRole('button', { name: 'Increase replicas' }).click();
  await page.getByRole('button', { name: 'Scale to 5' }).click();
  await expect(page.getByText('shop_worker scaled from 4 to 5.')).toBeVisible();
  await page.keyboard.press('u');
  await expect(page.getByText('Change to shop_worker undone.')).toBeVisible();
  expect(manager.world.service('shop_worker')?.spec).toEqual(before);
  // Repeating the change offers a new undo.
  await page.locator('tr[data-row]', { hasText: 'shop_worker' }).focus();
  await page.keyboard.press('s');
  await page.getByRole('button', { name: 'Increase replicas' }).click();
  await page.getByRole('button', { name: 'Scale to 5' }).click();
  await expect(page.getByText('shop_worker scaled from 4 to 5.')).toBeVisible();
  await expect(page.getByRole('button', { name: 'Undo' })).toBeVisible();
});

const rowOf = (page: Page, name: string) => page.locator('tr[data-row]', { hasText: name });

test('batches stepper clicks into one change, shows it optimistically, and undoes it', async ({
  page,
  manager,
}) => {
  const before = manager.world.service('shop_worker')?.spec;
  const sent: unknown[] = [];
  let release: () => void = () => undefined;
  const held = new Promise<void>((resolve) => {
    release = resolve;
  });
  await page.route('**/services/*/scale*', async (route) => {
    sent.push(route.request().postDataJSON());
    await held;
    await route.continue();
  });
  await openLive(page, '/services');
  const row = rowOf(page, 'shop_worker');
  await row.getByRole('button', { name: 'Scale shop_worker up by one' }).dblclick();
  await expect(row).toContainText('4/6');
  await expect(page.getByRole('status').filter({ hasText: 'shop_worker: 6 replicas' })).toBeAttached();
  await expect.poll(() => sent).toEqual([{ replicas: 6 }]);
  expect(manager.world.service('shop_worker')?.spec).toEqual(before);
  release();
  await expect(page.getByText('shop_worker scaled from 4 to 6.')).toBeVisible();
  await expect(row).toContainText('6/6');
  expect(manager.world.service('shop_worker')?.spec).toEqual({
    ...before,
    mode: { type: 'replicated', replicas: 6 },
  });
  expect(sent).toHaveLength(1);
  await page.getByRole('button', { name: 'Undo' }).click();
  await expect(page.getByText('Change to shop_worker undone.')).toBeVisible();
  expect(manager.world.service('shop_worker')?.spec).toEqual(before);
});

test('disables the scale button until the plan for the current count arrives', async ({ page, manager }) => {
  let release: () => void = () => undefined;
  const held = new Promise<void>((resolve) => {
    release = resolve;
  });
  await page.route('**/api/v1/plan', async (route) => {
    const { replicas } = route.request().postDataJSON() as { readonly replicas?: number };
    if (replicas === 6) {
      await held;
    }
    await route.continue();
  });
  await openLive(page, '/services');
  await rowOf(page, 'shop_worker').focus();
  await page.keyboard.press('s');
  const dialog = page.getByRole('dialog');
  const increase = dialog.getByRole('button', { name: 'Increase replicas' });
  await increase.click();
  await expect(dialog.getByText('1 task starts')).toBeVisible();
  await increase.click();
  const apply = dialog.getByRole('button', { name: 'Scale to 6' });
  await expect(apply).toHaveAttribute('aria-disabled', 'true');
  release();
  await expect(dialog.getByText('2 tasks start')).toBeVisible();
  await apply.click();
  await expect
    .poll(() => manager.world.service('shop_worker')?.spec.mode)
    .toEqual({ type: 'replicated', replicas: 6 });
});

test('a large scale step by keyboard shows its plan and waits for confirmation', async ({
  page,
  manager,
}) => {
  const mode = () => manager.world.service('shop_cache')?.spec.mode;
  await openLive(page, '/services');
  const row = rowOf(page, 'shop_cache');
  await row.focus();
  await page.keyboard.press('+');
  const note = page.getByRole('group', { name: 'Scale shop_cache' });
  await expect(note.getByText('1 task starts')).toBeVisible();
  expect(mode()).toEqual({ type: 'replicated', replicas: 1 });
  await note.getByRole('button', { name: 'Cancel' }).click();
  await expect(note).toBeHidden();
  await expect(row).toBeFocused();
  await page.keyboard.press('-');
  await expect(note.getByText('1 task stops')).toBeVisible();
  await note.getByRole('button', { name: 'Scale to 0' }).click();
  await expect(page.getByText('shop_cache scaled from 1 to 0.')).toBeVisible();
  expect(mode()).toEqual({ type: 'replicated', replicas: 0 });
});

test('a disabled stepper explains why, and global services have none', async ({ page, manager }) => {
  await openLive(page, '/services');
  const services = manager.world.view.list('service');
  const scalable = services.filter(({ spec }) => spec.mode.type === 'replicated');
  expect(scalable.length).toBeLessThan(services.length);
  await expect(page.locator('tr[data-row]')).toHaveCount(services.length);
  await expect(page.getByRole('button', { name: /^Scale .* up by one$/ })).toHaveCount(scalable.length);
  manager.world.loseQuorum();
  const increase = rowOf(page, 'shop_worker').getByRole('button', { name: 'Scale shop_worker up by one' });
  await expect(increase).toHaveAttribute('aria-disabled', 'true');
  await increase.hover();
  await expect(page.getByRole('tooltip')).toContainText('lost quorum');
});

test('scales with the stepper on a phone', async ({ page, manager }) => {
  await page.setViewportSize({ width: 390, height: 860 });
  await openLive(page, '/services');
  await page.getByRole('button', { name: 'Scale shop_worker down by one' }).click();
  await expect
    .poll(() => manager.world.service('shop_worker')?.spec.mode)
    .toEqual({ type: 'replicated', replicas: 3 });
});

test('selects and restarts several services by keyboard', async ({ page, manager }) => {
  await openLive(page, '/services');
  const rows = page.locator('tr[data-row]');
  const ids = await rows.evaluateAll((found) => found.slice(0, 2).map((row) => row.getAttribute('data-row')));
  await rows.first().focus();
  await page.keyboard.press('Space');
  await page.keyboard.press('Shift+ArrowDown');
  await expect(page.getByText('2 selected')).toBeVisible();
  await page.keyboard.press('r');
  const dialog = page.getByRole('dialog', { name: 'Restart 2 services' });
  await dialog.getByRole('button', { name: 'Restart' }).click();
  await expect(dialog).toBeHidden();
  const restarted = manager.world.cluster.first.store
    .view()
    .list('service')
    .filter(({ spec }) => Number(spec.task.forceUpdate ?? 0) > 0)
    .map(({ id }) => id);
  expect(restarted).toEqual(expect.arrayContaining(ids));
});

test('rotates a secret to a new version', async ({ page, manager }) => {
  await openLive(page, '/secrets');
  const row = page.locator('tr[data-row]').first();
  const name = (await row.locator('td').first().innerText()).trim();
  await row.getByRole('button', { name: `Rotate ${name}` }).click();
  await page.getByLabel('Value', { exact: true }).fill('new value');
  await page.getByRole('button', { name: /^Save/ }).click();
  await expect(page.getByText(/New value saved/)).toBeVisible();
  const secrets = manager.world.cluster.first.store.view().list('secret');
  expect(secrets.map(({ spec }) => spec.name)).toContain(`${name}.1`);
});

test('compares a value with a secret without revealing it', async ({ page }) => {
  await openLive(page, '/secrets');
  await page
    .getByRole('button', { name: /^Versions of/ })
    .first()
    .click();
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('button', { name: 'Compare with…' }).click();
  await dialog.getByLabel('Value', { exact: true }).fill('a guess');
  await dialog.getByRole('button', { name: 'Compare', exact: true }).click();
  await expect(dialog.getByText('The values differ.')).toBeVisible();
  await dialog.getByLabel('Value', { exact: true }).fill('another guess');
  await expect(dialog.getByText('The values differ.')).toHaveCount(0);
});

test('reverts a change from the audit log', async ({ page, manager }) => {
  const mode = () => manager.world.service('shop_worker')?.spec.mode;
  const before = mode();
  await openLive(page, '/services');
  await page.locator('tr[data-row]', { hasText: 'shop_worker' }).focus();
  await page.keyboard.press('s');
  await page.getByRole('button', { name: 'Increase replicas' }).click();
  await page.getByRole('button', { name: 'Scale to 5' }).click();
  await expect.poll(mode).not.toEqual(before);
  await openLive(page, '/audit');
  await expect(page.getByText('Scale a service').first()).toBeVisible();
  await page.getByRole('button', { name: 'Revert change to shop_worker' }).first().click();
  await page.getByRole('dialog').getByRole('button', { name: 'Revert' }).click();
  await expect.poll(mode).toEqual(before);
});

test('the audit log shows long changes in full without overflow', async ({ page }) => {
  await openLive(page, '/audit');
  const detail = page.getByText(/^└ image registry\.example\.net\/tools\/mailer:1\.0\.14/);
  expect(await detail.evaluate((line) => line.scrollWidth <= line.clientWidth)).toBe(true);
  const frame = page.getByRole('table', { name: 'Audit log' }).locator('..');
  expect(await frame.evaluate((box) => box.scrollWidth <= box.clientWidth)).toBe(true);
});

test('a button shows the selection checkboxes on a phone', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 860 });
  await openLive(page, '/services');
  await expect(page.getByRole('checkbox')).toHaveCount(0);
  await page.getByRole('button', { name: 'Select', exact: true }).click();
  await page.getByRole('checkbox', { name: 'Select shop_worker' }).check();
  await expect(page.getByRole('toolbar').getByText('1 selected')).toBeVisible();
  await page.getByRole('button', { name: 'Cancel selection' }).click();
  await expect(page.getByRole('checkbox')).toHaveCount(0);
});

test('edits a service as YAML and keeps concurrent changes', async ({ page, manager }) => {
  const params = { service: 'shop_worker' };
  const { source } = await manager.admin.call('exportService', { params });
  const write = async (text: string) => {
    await page.locator('.cm-content').click();
    await page.keyboard.press('Control+a');
    await page.keyboard.insertText(text);
  };
  await openLive(page, '/service?name=shop_worker&tab=yaml');
  await expect(page.getByRole('link', { name: 'Edit stack' })).toBeVisible();
  await write(source.replace('    deploy:', '    deplay:'));
  await expect(page.getByRole('button', { name: /^\d+:5$/ }).first()).toBeVisible();

  await manager.admin.call('patchService', { params, body: { labels: { team: 'back' } } });
  await expect(page.getByText('The service changed while you were editing.')).toBeVisible();
  await write(source.replace('replicas: 4', 'replicas: 6'));
  await expect(page.getByTitle('mode.replicas')).toHaveText('Replicas');
  await page.getByRole('button', { name: 'Apply changes' }).click();
  await expect(page).toHaveURL(/\/service\?name=shop_worker$/);
  const spec = manager.world.service('shop_worker')?.spec;
  expect(spec?.mode).toEqual({ type: 'replicated', replicas: 6 });
  expect(spec?.labels).toMatchObject({ team: 'back', 'com.docker.stack.namespace': 'shop' });
});

test('explains an automatic rollback and compares revisions', async ({ page, manager }) => {
  const clock = { params: { service: 'clock' } };
  // A rollback uses the policy of its target version, so shorten the monitor period there.
  await manager.admin.call('patchService', { ...clock, body: { rollback: { monitorNs: 1e9 } } });
  await manager.admin.call('patchService', {
    ...clock,
    body: { task: { container: { image: 'crash/clock:2' } }, update: { failureAction: 'rollback' } },
  });
  await openLive(page, '/service?name=clock');
  const rollout = page.getByRole('region', { name: 'Update', exact: true });
  await expect(rollout).toContainText('was rolled back automatically');
  await expect(page.locator('div[data-finding="service.rolledBack"]')).toContainText(
    'The container exited with code 1.',
  );
  await expect(rollout).toContainText('Rolled back automatically');
  await page.getByRole('link', { name: 'Deployments', exact: true }).last().click();
  await page.getByRole('button', { name: 'Revisions' }).click();
  await page.getByRole('button', { name: 'Compare revision 3' }).click();
  const dialog = page.getByRole('dialog', { name: 'Compare revisions of clock' });
  await expect(dialog.getByTitle('task.container.image')).toHaveText('Image');
  await dialog.getByLabel('From').selectOption({ index: 0 });
  await expect(dialog.getByText('The revisions are identical.')).toBeVisible();
});

test('sends a browser notification for the user’s rollout while the tab is hidden', async ({
  page,
  manager,
}) => {
  await page.addInitScript(`
    window.told = [];
    window.Notification = class {
      static permission = 'granted';
      constructor(text) { window.told.push(text); }
    };
    localStorage.setItem('skep.preferences', '{"tellRollouts":true}');
  `);
  await openLive(page, '/services');
  await page.evaluate(`Object.defineProperty(document, 'hidden', { value: true })`);
  const clock = { params: { service: 'clock' } };
  const body = { task: { container: { image: 'busybox:1.38' } } };
  await manager.admin.call('patchService', { ...clock, body });
  await manager.admin.call('pauseRollout', clock);
  await expect.poll(() => page.evaluate('window.told')).toEqual(['The deployment of clock is paused.']);
});
