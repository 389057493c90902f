import { readFile } from 'node:fs/promises';

import type { FakeManager } from '../fake-manager/manager.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

const HOUR_MS = 3_600_000;

/** Creates a service with one task, whose past lines are `spacingMs` apart. Returns the ID of the task. */
function createLogger({ world }: FakeManager, lines: number, spacingMs: number): string {
  world.createService({
    name: 'busy',
    labels: { 'fake.log-lines': String(lines), 'fake.log-spacing-ms': String(spacingMs) },
    task: { container: { image: 'nginx' } },
    mode: { type: 'replicated', replicas: 1 },
  });
  world.pass(10_000);
  return world.view.list('task').find(({ serviceName }) => serviceName === 'busy')?.id ?? '';
}

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('merges the logs of several services and keeps the view in the URL', async ({ page }) => {
  await openLive(page, '/services');
  // A focused row has its own `l` shortcut, which must not intercept `g l`.
  await page.locator('tr[data-row]').first().focus();
  await page.keyboard.press('g');
  await page.keyboard.press('l');
  await expect(page.getByText('Select log sources')).toBeVisible();
  const sourceField = page.getByRole('combobox', { name: 'Add service, stack or node' });
  await sourceField.fill('clock');
  await page.keyboard.press('Enter');
  await sourceField.fill('mailer');
  await page.keyboard.press('Enter');
  const log = page.getByRole('log');
  await expect(log).toContainText('clock.1');
  await expect(log).toContainText('mailer.2');
  await page.getByRole('searchbox').fill('refused');
  await expect(log.locator('mark').first()).toHaveText('refused');
  await expect(page.getByText(/^\d+ matches$/)).toBeVisible();
  await page.getByRole('button', { name: 'mailer.1' }).click();
  await expect(page).toHaveURL(/mute=mailer\.1/);

  await page.reload();
  await expect(page.getByRole('searchbox')).toHaveValue('refused');
  await expect(page.getByRole('button', { name: 'mailer.1' })).toHaveAttribute('aria-pressed', 'false');
  await expect(log).toContainText('mailer.2');
  await expect(log).not.toContainText('mailer.1');
  await page.getByRole('button', { name: 'Remove clock' }).click();
  await expect(log).not.toContainText('clock.1');
});

test('selects a time range in the histogram by keyboard or drag, persists it, and downloads it', async ({
  page,
  manager,
}) => {
  createLogger(manager, 400, 10_000);
  await openLive(page, '/logs?services=busy&last=1h');
  const log = page.getByRole('log');
  await expect(log).toContainText('busy.1');
  const end = page.getByRole('slider', { name: 'Range end' });
  await end.focus();
  await page.keyboard.press('PageDown');
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL(/from=.*&to=/);
  await page.getByRole('button', { name: 'Reset zoom' }).click();
  await expect(page).not.toHaveURL(/from=/);
  await expect(page.getByRole('status').filter({ hasText: 'Following' })).toBeVisible();

  const strip = page.getByRole('img', { name: /lines over time/ });
  const box = await strip.boundingBox();
  expect(box).not.toBeNull();
  const { x = 0, y = 0, width = 0 } = box ?? {};
  await page.mouse.move(x + width * 0.3, y + 10);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.5, y + 10, { steps: 4 });
  await page.mouse.up();
  await expect(page).toHaveURL(/from=.*&to=/);
  const query = new URL(page.url()).searchParams;
  const [from, until] = [query.get('from') ?? '', query.get('to') ?? ''];

  await expect(page.getByRole('status').filter({ hasText: 'Ended' })).toBeVisible();
  const downloading = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download visible lines' }).click();
  const lines = (await readFile(await (await downloading).path(), 'utf8')).split('\n');
  expect(lines.length).toBeGreaterThan(1);
  // Continuation lines also have a timestamp.
  expect(lines.filter((line) => line.slice(0, 24) < from || line.slice(0, 24) >= until)).toEqual([]);

  await page.reload();
  await expect(page.getByLabel('Time', { exact: true })).toHaveValue('between');
  await expect(page.getByRole('status').filter({ hasText: 'Ended' })).toBeVisible();
  await expect(log).toContainText('busy.1');
  // The histogram appears later and shrinks the list. The last line must stay visible.
  await expect(end).toBeVisible();
  await expect
    .poll(() => log.evaluate((element) => element.scrollHeight - element.scrollTop - element.clientHeight))
    .toBeLessThan(20);
  await expect(page.getByText('From', { exact: true })).toBeVisible();
  const to = page.getByLabel('To', { exact: true });
  await to.fill('2020-01-01T00:00:01');
  await to.press('Enter');
  await expect(page.getByText('The start must be before the end.')).toBeVisible();
});

test('adds services that are created later, and does not request removed ones again', async ({
  page,
  manager,
}) => {
  await openLive(page, '/logs?services=clock,late');
  const log = page.getByRole('log');
  await expect(log).toContainText('clock.1');
  manager.world.createService({
    name: 'late',
    task: { container: { image: 'nginx' } },
    mode: { type: 'replicated', replicas: 1 },
  });
  await expect(log).toContainText('late.1');
  await expect(log).toContainText('clock.1');

  await manager.admin.call('removeService', { params: { service: 'clock' } });
  await manager.admin.call('removeService', { params: { service: 'late' } });
  await expect(page.getByTitle(/no longer exists/)).toHaveCount(2);
  manager.dropSockets();
  await expect(page.getByRole('status').filter({ hasText: /^Ended$/ })).toBeVisible();
  await expect(log).toContainText('late.1');
});

test('marks where a log is cut off, also in the download, and loads older lines', async ({
  page,
  manager,
}) => {
  createLogger(manager, 600, 410);
  await openLive(page, '/logs?services=busy,clock');
  const notice = page.getByText('Older lines are not loaded.');
  await expect(notice).toBeVisible();
  await expect(page.getByText('Not counted', { exact: true })).toBeVisible();
  const downloading = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download visible lines' }).click();
  expect(await readFile(await (await downloading).path(), 'utf8')).toMatch(/^# Older lines are not loaded/);

  await page.getByRole('button', { name: 'Load older' }).click();
  await expect(page.getByRole('img', { name: /^[7-9]\d\d lines over time/ })).toBeVisible();
  await expect(notice).toBeHidden();
  const boundary = page.locator('[data-boundary]');
  await expect(boundary).toBeInViewport();
  await page.getByRole('button', { name: /^Wrap/ }).click();
  await expect(boundary).toBeInViewport();
  await page.getByRole('log').press('End');
  await expect(boundary).not.toBeInViewport();
});

test('pinned logs also add services that are created later', async ({ page, manager }) => {
  await openLive(page, '/logs?services=clock,late&q=GET');
  await page.getByRole('button', { name: 'Pin to dock' }).click();
  await page.getByRole('link', { name: 'Domains' }).first().click();
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('searchbox')).toHaveValue('GET');
  await expect(dock.getByRole('log')).toContainText('clock.1');
  manager.world.createService({
    name: 'late',
    task: { container: { image: 'nginx' } },
    mode: { type: 'replicated', replicas: 1 },
  });
  await expect(dock.getByRole('log')).toContainText('late.1');
});

test.describe('in a time zone other than UTC', () => {
  test.use({ timezoneId: 'Asia/Kathmandu' });

  test('with the UTC preference, lines and fields show UTC times with the date', async ({
    page,
    manager,
  }) => {
    createLogger(manager, 400, HOUR_MS / 6);
    await openLive(page, '/me');
    await page.getByLabel('Time format', { exact: true }).selectOption('utc');
    // Time fields omit zero seconds.
    const fromMs = new Date(Date.now() - 2 * 86_400_000).setUTCSeconds(15);
    const [from, to] = [new Date(fromMs).toISOString(), new Date(fromMs + 3_600_000).toISOString()];
    await openLive(page, `/logs?services=busy&from=${from}&to=${to}`);
    await expect(page.getByLabel('From', { exact: true })).toHaveValue(from.slice(0, 19));
    const time = page.getByRole('log').locator('time').first();
    await expect
      .poll(() =>
        time.evaluate((element) => [element.textContent, element.getAttribute('datetime')].join(' ')),
      )
      .toMatch(/^[A-Z][a-z]+ \d+, (?:\d+, )?([\d:.]+) \S+T\1Z$/);
  });
});

test('finds a line that is not loaded, and its link reopens it with its context', async ({
  page,
  manager,
}) => {
  const task = createLogger(manager, 6_000, 30_000);
  const atMs = Date.now() - 30 * HOUR_MS;
  for (const text of ['before the failure', 'ERROR payment "A\\7" échoué', 'after the failure']) {
    manager.logs.write(task, atMs, text);
  }
  await openLive(page, '/service?name=busy&tab=logs');
  const log = page.getByRole('log');
  await expect(page.getByText('Older lines are not loaded.')).toBeVisible();
  await page.getByRole('button', { name: 'Regular expression' }).click();
  await page.getByRole('searchbox').fill('"a\\7" ÉCHOUÉ');
  await expect(log.locator('mark')).toHaveText(['"A\\7" échoué']);
  await expect(page.getByText('1 match', { exact: true })).toBeVisible();

  await log.getByRole('link').click();
  const linked = page.locator('[data-boundary]');
  await expect(linked).toContainText('payment');
  await expect(linked).toBeInViewport();
  const link = page.url();
  await page.goBack();
  await expect(log.locator('mark')).toHaveCount(1);
  await page.getByLabel('Time', { exact: true }).selectOption('24h');
  await expect(page.getByText('No matches.', { exact: true })).toBeVisible();

  await openLive(page, link.slice(new URL(link).origin.length));
  await expect(linked).toContainText('payment');
  await expect(linked).toBeInViewport();
  await expect(log.getByText('before the failure')).toBeInViewport();
  await linked.getByRole('link').press('ArrowDown');
  await page.keyboard.press('Enter');
  await expect(linked).toContainText('after the failure');
  await page.getByRole('button', { name: 'Show latest lines' }).click();
  await expect(page.getByRole('status').filter({ hasText: 'Following' })).toBeVisible();

  await openLive(page, `/logs?services=busy&line=${String(atMs)}000000-gone`);
  await expect(page.getByText('The linked line was not found.')).toBeVisible();
});

test('follows new matches, and explains an invalid regular expression', async ({ page, manager }) => {
  createLogger(manager, 0, 0);
  manager.linesPerSecond = 0;
  await openLive(page, '/logs?services=busy&q=refused|slow&hide=W');
  await expect(page.getByText('No matches.', { exact: true })).toBeVisible();
  manager.linesPerSecond = 200;
  const log = page.getByRole('log');
  await expect(log.locator('mark').nth(10)).toHaveText('refused');
  await expect(log).not.toContainText(/GET|slow/);
  await page.getByRole('searchbox').fill('connect (');
  await expect(page.getByText('Invalid regular expression: Unterminated group.')).toBeVisible();
  await expect(log.locator('mark').first()).toHaveText('connect (');
});

test('names a node that was not searched instead of reporting no matches', async ({ page, manager }) => {
  createLogger(manager, 10, 410);
  manager.logs.areNodesUnreachable = true;
  await openLive(page, '/logs?services=busy&q=missing');
  await expect(page.getByText(/^Logs on \S+ were not searched, because the node is down/)).toBeVisible();
  await expect(page.getByText('No matches so far. Some logs were not searched.')).toBeVisible();
  manager.logs.areNodesUnreachable = false;
  await page.getByRole('button', { name: 'Search again' }).click();
  await expect(page.getByText('No matches.', { exact: true })).toBeVisible();
});

test('a slow device can leave the page while lines arrive', async ({ context, page }) => {
  await openLive(page, '/logs?services=shop_web');
  const devtools = await context.newCDPSession(page);
  await devtools.send('Emulation.setCPUThrottlingRate', { rate: 8 });
  try {
    await page.locator('nav a[href="/domains"]').first().dispatchEvent('click');
    await page.waitForURL('**/domains', { timeout: 120_000 });
  } finally {
    // The next test uses the same renderer.
    await devtools.send('Emulation.setCPUThrottlingRate', { rate: 1 });
  }
  await expect(page.locator('main h1')).toHaveText(/^Domains/);
});

test('reads the retained logs of a removed service, and changes the retention', async ({ page, manager }) => {
  const { first } = manager.world.cluster;
  const task = { serviceId: 'gone-id', service: 'gone', nodeId: first.nodeId, version: 1, sizeBytes: 2_048 };
  const times = { startedAtMs: Date.now() - 600_000, endedAtMs: Date.now() - 60_000 };
  first.retainedLogs = {
    tasks: [{ ...task, ...times, taskId: 'k3v9x2m8q1w7z5r4t6y0u2i8o', slot: 2, exitCode: 137 }],
    missing: [{ nodeId: 'lost', code: 'down', reason: 'the node is down', isIndexed: true }],
  };
  await openLive(page, '/service?name=gone');
  await page.getByRole('link', { name: 'Show retained logs' }).click();
  await expect(page.getByRole('row', { name: /gone\.2/ })).toContainText('137');
  await page.getByRole('link', { name: 'Show merged logs' }).click();
  await expect(page.getByRole('log')).toContainText('unknown key');
  await expect(page.getByText('Logs on lost were not searched')).toBeVisible();

  await openLive(page, '/settings/cluster');
  await page.getByRole('button', { name: 'Configure logs' }).click();
  await page.getByLabel('Driver options').fill('max-size=big');
  await page.getByLabel('Retention period').fill('30d');
  await page.getByRole('button', { name: 'Save' }).click();
  await expect(page.getByRole('dialog')).toContainText('use a size such as 10m');
  await page.getByLabel('Driver options').fill('max-size=5m');
  await page.getByRole('button', { name: 'Save' }).click();
  await expect(page.getByText('json-file max-size=5m')).toBeVisible();
  expect(manager.world.view.cluster()?.logRetention?.periodMs).toBe(30 * 86_400_000);
});
