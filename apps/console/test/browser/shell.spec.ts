import type { Page } from '@playwright/test';

import type { FakeManager } from '../fake-manager/server.ts';
import { axeViolations } from './axe.ts';
import { expect, holdScript, openLive, pressOnAppear, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

function runningTask(manager: FakeManager, service: string) {
  const task = manager.world.view
    .list('task')
    .find((each) => each.serviceName === service && each.status.state === 'running');
  if (task === undefined) {
    throw new Error(`no task of ${service} runs`);
  }
  return task;
}

const screenOf = (page: Page) => page.locator('[data-terminal] .xterm-rows');

test('opens a task shell with a shortcut, then types, resizes, exits and restarts', async ({
  page,
  faults,
}) => {
  await openLive(page, '/service?name=shop_web&tab=tasks');
  await page.locator('tr[data-row]').first().focus();
  await page.keyboard.press('x');
  await expect(page.getByRole('region', { name: 'Dock' })).toBeVisible();
  await expect(page.getByRole('tab', { name: /^shop_web\.1@/ })).toHaveAttribute('aria-selected', 'true');
  await expect(page.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  await page.keyboard.type('nosuch\n');
  await expect(screenOf(page)).toContainText('sh: nosuch: not found');
  await page.keyboard.type('size\n');
  await expect(screenOf(page)).toContainText(/\d{2,3}x\d{2}/);
  const before = /(\d+)x\d+/.exec((await screenOf(page).textContent()) ?? '')?.[1];
  await page.setViewportSize({ width: 900, height: 700 });
  await expect(async () => {
    await page.keyboard.type('size\n');
    const sizes = [...((await screenOf(page).textContent()) ?? '').matchAll(/(\d+)x\d+/g)];
    expect(Number(sizes.at(-1)?.[1])).toBeLessThan(Number(before));
  }).toPass();
  await page.keyboard.type('flood\n');
  await expect(screenOf(page)).toContainText('done');
  await page.keyboard.type('exit 3\n');
  await expect(page.getByText('Exited (3)')).toBeVisible();
  await page.getByRole('button', { name: 'New session' }).click();
  await expect(page.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  await page.keyboard.press('Control+Shift+Enter');
  await expect(
    page.getByRole('region', { name: 'Dock' }).getByRole('button', { name: 'Restart' }),
  ).toBeFocused();
  expect(await axeViolations(page)).toEqual([]);
  expect(faults).toEqual([]);
});

test('confirms a multi-line paste, and reports a missing executable', async ({ page, manager }) => {
  const task = runningTask(manager, 'shop_web');
  await openLive(page, `/task?id=${task.id}&tab=shell`);
  await expect(page.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  await page.locator('[data-terminal] textarea').evaluate((element) => {
    const data = new DataTransfer();
    data.setData('text/plain', 'one\ntwo\n');
    element.dispatchEvent(
      new ClipboardEvent('paste', { clipboardData: data, bubbles: true, cancelable: true }),
    );
  });
  const dialog = page.getByRole('dialog', { name: 'Paste 2 lines?' });
  await expect(dialog).toBeVisible();
  await expect(screenOf(page)).not.toContainText('one');
  await dialog.getByRole('button', { name: 'Paste' }).click();
  await expect(screenOf(page)).toContainText('sh: two: not found');
  await page.getByLabel('Command to run instead of a shell').fill('missing');
  await page.getByRole('button', { name: 'Restart' }).click();
  await expect(page.getByText('executable file not found in $PATH')).toBeVisible();
});

test('a shortcut opens a shell in a task of the focused service', async ({ page }) => {
  await openLive(page, '/services');
  await page.locator('tr[data-row]', { hasText: 'shop_worker' }).focus();
  await page.keyboard.press('x');
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('tab', { name: /^shop_worker\.\d+@/ })).toBeVisible();
});

test('input typed before the terminal loads goes to the shell and triggers no shortcut', async ({ page }) => {
  const releaseTerminal = await holdScript(page, 'xterm-rows');
  await openLive(page, '/service?name=shop_web&tab=tasks');
  await page.locator('tr[data-row]').first().focus();
  await page.keyboard.press('x');
  await expect(page.getByRole('tab', { name: /^shop_web\.1@/ })).toBeVisible();
  await page.keyboard.type('restart\n');
  await expect(page.getByRole('dialog')).toHaveCount(0);
  releaseTerminal();
  await expect(screenOf(page)).toContainText('restart: not found');
});

test('keeps a key that is pressed at the instant the dock appears', async ({ page }) => {
  const releaseTerminal = await holdScript(page, 'xterm-rows');
  await openLive(page, '/service?name=shop_web&tab=tasks');
  await page.locator('tr[data-row]').first().focus();
  await pressOnAppear(page, '[aria-label=Dock] [role=tab]', 'q');
  await page.keyboard.press('x');
  await expect(page.getByRole('tab', { name: /^shop_web\.1@/ })).toBeVisible();
  await page.keyboard.type('uit\n');
  releaseTerminal();
  await expect(screenOf(page)).toContainText('sh: quit: not found');
});

test('the shortcut also opens a shell from a task page', async ({ page, manager }) => {
  await openLive(page, `/task?id=${runningTask(manager, 'shop_cache').id}`);
  await page.getByText('Attempts in this slot').waitFor();
  await page.keyboard.press('x');
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('tab', { name: /^shop_cache\.1@/ })).toBeVisible();
});

test('a docked shell survives navigation, a lost connection and a reload', async ({ page, manager }) => {
  await openLive(page, '/service?name=shop_web&tab=tasks');
  await page.locator('tr[data-row]').first().focus();
  await page.keyboard.press('x');
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  await page.keyboard.type('before\n');
  await expect(screenOf(page)).toContainText('sh: before: not found');
  await page.getByRole('link', { name: 'Infrastructure' }).click();
  await expect(page.locator('main h1')).toHaveText('Nodes');
  await expect(screenOf(page)).toContainText('sh: before: not found');
  await page.locator('[data-terminal] textarea').focus();
  await page.keyboard.type('later 300\n');
  manager.dropSockets();
  await page.keyboard.type('typed\n');
  await expect(dock.getByRole('status').filter({ hasText: 'Reconnected on' })).toBeVisible();
  await expect(screenOf(page)).toContainText('it is later');
  await expect(screenOf(page)).toContainText('sh: typed: not found');
  await page.reload();
  await expect(dock.getByRole('status').filter({ hasText: 'Reconnected on' })).toBeVisible();
  await expect(screenOf(page)).toContainText('sh: before: not found');
});

test('toggles and resizes the dock, renames a tab, and closes it after confirmation', async ({ page }) => {
  await openLive(page, '/service?name=shop_web&tab=tasks');
  const row = page.locator('tr[data-row]').first();
  await row.focus();
  await page.keyboard.press('x');
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  await page.keyboard.press('Control+Backquote');
  await expect(dock).toBeHidden();
  await expect(row).toBeFocused();
  await page.keyboard.press('Control+Backquote');
  await expect(page.locator('[data-terminal] textarea')).toBeFocused();
  const before = (await dock.boundingBox())?.height ?? 0;
  await page.getByRole('separator', { name: 'Dock height' }).press('ArrowUp');
  await expect.poll(async () => (await dock.boundingBox())?.height).toBeGreaterThan(before);
  await dock.getByRole('button', { name: 'Rename' }).click();
  await page.getByLabel('Tab name').fill('mine');
  await page.keyboard.press('Enter');
  await expect(dock.getByRole('tab', { name: 'mine' })).toBeFocused();
  await dock.getByRole('button', { name: 'Rename' }).click();
  await page.getByLabel('Tab name').fill('not this');
  await page.keyboard.press('Escape');
  await expect(dock.getByRole('tab', { name: 'mine' })).toBeFocused();
  await page.locator('[data-terminal] textarea').focus();
  await page.keyboard.type('renamed\n');
  await expect(screenOf(page)).toContainText('sh: renamed: not found');
  expect(await axeViolations(page)).toEqual([]);
  await dock.getByRole('button', { name: 'Close tab' }).click();
  await page
    .getByRole('dialog', { name: 'End session mine?' })
    .getByRole('button', { name: 'End session' })
    .click();
  await expect(dock).toBeHidden();
  await expect(row).toBeFocused();
});

test('the undo bar does not overlap the dock', async ({ page }) => {
  await openLive(page, '/services');
  await page.keyboard.press('Control+Backquote');
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock).toBeVisible();
  await page.locator('tr[data-row]', { hasText: 'shop_worker' }).focus();
  await page.keyboard.press('s');
  await page.getByRole('button', { name: 'Increase replicas' }).click();
  await page.getByRole('button', { name: 'Scale to 5' }).click();
  const undo = page.getByRole('button', { name: /^Undo/ });
  await expect(undo).toBeVisible();
  const { y = 0, height = 0 } = (await undo.boundingBox()) ?? {};
  expect(height).toBeGreaterThan(0);
  expect(y + height).toBeLessThanOrEqual((await dock.boundingBox())?.y ?? 0);
});

test('an ended shell stays ended after a reload until it is restarted', async ({ page }) => {
  await openLive(page, '/service?name=shop_web&tab=tasks');
  await page.locator('tr[data-row]').first().focus();
  await page.keyboard.press('x');
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  // The reload may come at any time. The worst one is when the text appears, so later writes are dropped.
  await page.evaluate(() => {
    new MutationObserver(() => {
      if (document.body.textContent.includes('Exited (3)')) {
        Storage.prototype.setItem = () => undefined;
      }
    }).observe(document.body, { childList: true, characterData: true, subtree: true });
  });
  await page.keyboard.type('exit 3\n');
  await expect(dock.getByText('Exited (3)')).toBeVisible();
  await page.reload();
  await expect(dock.getByText('Exited (3)')).toBeVisible();
  await dock.getByRole('button', { name: 'New session' }).click();
  await expect(dock.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
});

test('pins logs to the dock, and moves a shell there from the task page', async ({ page, manager }) => {
  const task = runningTask(manager, 'shop_web');
  await openLive(page, `/task?id=${task.id}&tab=logs`);
  await page.getByRole('button', { name: 'Pin to dock' }).click();
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('region', { name: 'Logs' })).toBeVisible();
  await page.getByRole('link', { name: 'Shell', exact: true }).click();
  await page.getByRole('button', { name: 'Move to dock' }).click();
  await expect(dock.getByRole('status').filter({ hasText: 'Reconnected on' })).toBeVisible();
  await expect(dock.getByRole('tab')).toHaveCount(2);
});

test('a full dock reports its limit, and the shell stays on its page', async ({ page, manager }) => {
  const task = runningTask(manager, 'shop_web');
  await page.addInitScript((taskId) => {
    const tabs = Array.from({ length: 12 }, (_, at) => ({
      kind: 'shell',
      key: at + 1,
      name: `old ${String(at + 1)}`,
      taskId,
      over: { phase: 'ended', code: 0 },
    }));
    sessionStorage.setItem('skep.dock', JSON.stringify({ tabs, current: 1, nextKey: 13 }));
  }, task.id);
  await openLive(page, `/task?id=${task.id}&tab=shell`);
  const main = page.getByRole('main');
  const connected = main.getByRole('status').filter({ hasText: 'Connected on' });
  await expect(connected).toBeVisible();
  await main.getByRole('button', { name: 'Move to dock' }).click();
  await expect(page.getByRole('dialog', { name: 'The dock is limited to 12 tabs' })).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(connected).toBeVisible();
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('tab')).toHaveCount(12);
  await dock.getByRole('button', { name: 'Close tab' }).click();
  await main.getByRole('button', { name: 'Move to dock' }).click();
  await expect(dock.getByRole('status').filter({ hasText: 'Reconnected on' })).toBeVisible();
});

test('prompts for a command if the image has no shell', async ({ page, manager }) => {
  const task = runningTask(manager, 'shop_web');
  manager.shells.shellless = task.id;
  await openLive(page, `/task?id=${task.id}&tab=shell`);
  await expect(page.getByRole('heading', { name: 'This image has no shell' })).toBeVisible();
  await page.getByLabel('Command to run instead of a shell').fill('program --version');
  await page.getByRole('button', { name: 'Run', exact: true }).click();
  await expect(page.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
});

test('explains that an ended task has no shell', async ({ page, manager }) => {
  const task = runningTask(manager, 'shop_cache');
  manager.world.changeInBatches((tx) => tx.setTaskStatus(task.id, { ...task.status, state: 'failed' }));
  await openLive(page, `/task?id=${task.id}&tab=shell`);
  await expect(page.getByRole('heading', { name: 'A shell requires a running task' })).toBeVisible();
});

test('rolls a service back to any revision after showing the plan', async ({ page, manager }) => {
  const service = manager.world.service('shop_worker');
  if (service === undefined) {
    throw new Error('no shop_worker');
  }
  for (const image of ['registry.example.net/shop/worker:3.0', 'registry.example.net/shop/worker:3.1']) {
    await manager.admin.call('patchService', {
      params: { service: 'shop_worker' },
      body: { task: { container: { image } } },
    });
  }
  await openLive(page, '/service?name=shop_worker&tab=revisions');
  await expect(page.getByRole('listitem').filter({ hasText: '#3' })).toContainText('worker:3.0');
  await page.getByRole('button', { name: 'Roll back to revision 1' }).click();
  const dialog = page.getByRole('dialog', { name: 'Roll back shop_worker to revision 1' });
  await expect(dialog.getByText('worker:2.4.1').first()).toBeVisible();
  await dialog.getByRole('button', { name: 'Roll back to revision 1' }).click();
  await expect(dialog).toBeHidden();
  expect(manager.world.service('shop_worker')?.spec).toEqual(service.spec);
  await expect(page.getByRole('listitem').filter({ hasText: '#4' })).toContainText('Current');
  manager.history.isDown = true;
  await page.reload();
  await expect(page.getByText('Could not load revisions')).toBeVisible();
});

test('the drain dialog previews which tasks move and which have downtime', async ({ page, manager }) => {
  const task = runningTask(manager, 'shop_cache');
  const node = manager.world.view.list('node').find(({ id }) => id === task.nodeId);
  await openLive(page, `/node?name=${node?.description?.hostname ?? ''}`);
  await page.getByRole('button', { name: 'Drain' }).click();
  const line = page.getByRole('dialog').getByRole('listitem').filter({ hasText: 'shop_cache' });
  await expect(line).toContainText('1 task moves, with downtime');
});

test('runs a command as a one-off task in the dock, and not again after a reload', async ({
  page,
  manager,
}) => {
  await openLive(page, '/service?name=shop_web');
  await page.getByRole('button', { name: 'Actions for shop_web' }).click();
  await page.getByRole('menuitem', { name: 'Run command' }).click();
  await page.getByRole('dialog').getByRole('textbox', { name: 'Command' }).fill('migrate "a b"');
  await page.keyboard.press('Enter');
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('status')).toHaveText('Connected on w1');
  await page.keyboard.type('exit 3\n');
  await expect(dock.getByRole('status')).toHaveText('Exited (3)');
  await dock.getByRole('button', { name: 'Run again' }).click();
  await expect(dock.getByRole('status')).toHaveText('Connected on w1');
  await page.reload();
  await expect(dock.getByRole('status')).toHaveText('Connection lost');
  expect(manager.shells.oneOffCommands).toEqual([
    ['migrate', 'a b'],
    ['migrate', 'a b'],
  ]);
});

test('uploads a file to a task, asks before replacing it, and shows the port-forward command', async ({
  page,
  manager,
}) => {
  const uploads: (string | null)[] = [];
  await page.route('**/tasks/*/stat?*', (route) =>
    route.fulfill({ json: { type: 'file', sizeBytes: 1, mode: 0o644, modifiedAtMs: 0 } }),
  );
  await page.route('**/tasks/*/file?*', (route) => {
    uploads.push(route.request().method());
    return route.fulfill({
      json: { path: new URL(route.request().url()).searchParams.get('path'), sizeBytes: 3 },
    });
  });
  await openLive(page, `/task?id=${runningTask(manager, 'shop_web').id}&tab=access`);
  const chooser = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: 'Upload a file' }).click();
  await (await chooser).setFiles({ name: 'app.conf', mimeType: 'text/plain', buffer: Buffer.from('new') });
  await expect(page.getByText('Replace app.conf?')).toBeVisible();
  expect(uploads).toEqual([]);
  await page.getByRole('button', { name: 'Replace', exact: true }).click();
  await expect(page.getByText('Uploaded /tmp/app.conf')).toBeVisible();
  await page.getByLabel('TCP port of the task').fill('5432');
  await expect(page.getByText(/^swarm port-forward shop_web\.\d+ 5432$/)).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
});
