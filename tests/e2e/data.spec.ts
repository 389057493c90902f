import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import AxeBuilder from '@axe-core/playwright';
import { expect as baseExpect, test, type Locator, type Page } from '@playwright/test';

import { mustCall, run } from '@skep/lab';

import { CountingUser } from './counting-user.ts';
import { IMAGE, PASSWORD, consoleUrl, docker, lab, swarm } from './swarm-lab.ts';

/** One serial scenario: the data of a stack is backed up, moved, lost and restored in the console. */
test.describe.configure({ mode: 'serial' });

const expect = baseExpect.configure({ timeout: 60_000 });
const FIRST_PASSPHRASE = 'the first passphrase';

let page: Page;
let folder: string;
let uploads: string;

const open = (path: string) => page.goto(`${consoleUrl('h1')}${path}`);
const openCopy = (name: string, node: string) =>
  open(`/volume?name=${encodeURIComponent(name)}&node=${node}`);
const dialog = () => page.getByRole('dialog');
const click = (name: string, scope: Page | Locator = page) =>
  scope.getByRole('button', { name, exact: true }).first().click();
/** Selects an entry in the menu of a volume's page. */
async function choose(name: string): Promise<void> {
  await click('Actions');
  await page.getByRole('menuitem', { name, exact: true }).click();
}
const see = (text: string | RegExp) => expect(page.getByText(text).first()).toBeVisible();

async function confirm(button: string, typedName?: string): Promise<void> {
  if (typedName !== undefined) {
    await dialog()
      .getByLabel(/to confirm$/)
      .fill(typedName);
  }
  await click(button, dialog());
  await expect(dialog()).toBeHidden();
}

/** Scans a state that the fake manager cannot produce, and leaves a screenshot in the test results. */
async function inspect(name: string): Promise<void> {
  await page.screenshot({ path: test.info().outputPath(`${name}.png`) });
  const { violations } = await new AxeBuilder({ page })
    .setLegacyMode()
    .withTags(['wcag2a', 'wcag2aa'])
    .analyze();
  expect(violations).toEqual([]);
}

async function onHost(host: string, ...argv: string[]): Promise<void> {
  expect(await run(lab.host(host).enter(argv))).toMatchObject({ exitCode: 0 });
}

const write = (text: string) =>
  swarm('h1', 'exec', 'notes_app', 'sh', '-c', `echo ${text} | tee /db/value /uploads/value`);

/** Waits until the task has `text` in both its volume and its data directory. */
async function expectData(text: string, stack = 'notes'): Promise<void> {
  const read = () => swarm('h1', 'exec', `${stack}_app`, 'cat', '/db/value', '/uploads/value').catch(String);
  await expect.poll(read).toBe(`${text}\n${text}`);
}

async function move(name: string, from: string, to: string): Promise<void> {
  await openCopy(name, from);
  await click('Move');
  await dialog().getByLabel('Target node').selectOption(to);
  await click('Move', dialog());
  await expect(dialog()).toContainText('The operation has started, with warnings.');
  await click('Close', dialog());
  await expect(page.getByRole('listitem').filter({ hasText: `move from ${from} to ${to}` })).toContainText(
    'Completed',
  );
}

test.beforeAll(async ({ browser }) => {
  folder = mkdtempSync(join(tmpdir(), 'data-'));
  uploads = join(folder, 'disk', 'uploads');
  chmodSync(folder, 0o755);
  for (const name of ['primary', 'secondary', 'disk']) {
    mkdirSync(join(folder, name));
    chmodSync(join(folder, name), 0o777);
  }
  // Lab hosts share a file system, but each needs its own copy of the data directory.
  for (const host of ['h1', 'h2', 'h3']) {
    await onHost(host, 'mount', '-t', 'tmpfs', 'tmpfs', join(folder, 'disk'));
  }
  const app = {
    image: IMAGE,
    command: ['sleep', '9999'],
    stop_signal: 'SIGKILL',
    volumes: ['db:/db', './disk/uploads:/uploads'],
    deploy: {
      placement: { constraints: ['node.hostname == h2'] },
      update_config: { monitor: '1s' },
      labels: { 'skep.backup.check': 'test -s /db/value' },
    },
  };
  const file = join(folder, 'compose.yaml');
  writeFileSync(file, JSON.stringify({ services: { app }, volumes: { db: {} } }));
  await swarm('h1', 'stack', 'deploy', '-c', file, 'notes');
  await write('one');

  const body = { name: 'dana', role: 'admin', password: PASSWORD };
  await mustCall(lab.host('h1').paths.apiSocket, { method: 'POST', path: '/api/v1/users', body });
  const context = await browser.newContext({
    ignoreHTTPSErrors: true,
    viewport: { width: 1440, height: 1000 },
    locale: 'en-US',
    reducedMotion: 'reduce',
  });
  context.setDefaultTimeout(30_000);
  page = await context.newPage();
  await open('/login');
  await page.getByLabel('Username').fill(body.name);
  await page.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await click('Sign in');
  await expect(page.getByRole('navigation', { name: 'Main navigation' })).toBeVisible();
});

test.afterAll(async () => {
  await page.context().close();
  rmSync(folder, { recursive: true, force: true });
});

test('backs up to two destinations, keeps the earlier backup, and passes a drill', async () => {
  await open('/settings/backups');
  await click('Set schedule');
  await expect(dialog().getByLabel('Latest')).toHaveValue('3');
  await dialog().getByLabel('Directory', { exact: true }).fill(join(folder, 'primary'));
  await dialog().getByLabel('Frequency').selectOption('interval');
  await dialog().getByLabel('Volumes', { exact: true }).selectOption('all');
  await dialog().getByLabel('Restore drills').selectOption({ index: 2 });
  await dialog().getByLabel('Passphrase').fill(FIRST_PASSPHRASE);
  await confirm('Save');
  await see('Every 7 d');
  await expect(page.getByRole('row', { name: /^Good/ })).toHaveCount(1);
  await click('Add');
  await dialog().getByLabel('Directory', { exact: true }).fill(join(folder, 'secondary'));
  await confirm('Save');
  await click('Back up now');
  await expect(page.getByRole('row', { name: /^Good.*Cluster \(manual\)/ })).toHaveCount(2);
  await expect(page.getByRole('row', { name: /^Good.*Cluster \d.*primary/ })).not.toHaveCount(0);
  await click('Run drill');
  await see('Restore drill passed');
  await see('restored, check command succeeded');
  await inspect('backups');
});

test('backs up a data directory, and restores it with the other volume of its task', async () => {
  await write('two');
  await openCopy(uploads, 'h2');
  await see('./disk/uploads');
  await click('Back up now');
  await see('Backup completed and verified');
  await see(/\(generation \d+\)/);
  await write('mistake');
  await choose('Restore from backup');
  await dialog().getByLabel('Replace existing data').check();
  await dialog()
    .getByLabel(/to confirm$/)
    .fill(uploads);
  await inspect('volume-restore');
  await click('Restore from backup', dialog());
  await expectData('two');
});

test('schedules and backs up a stack, and restores it as a copy and in place', async () => {
  await open('/stack?name=notes&tab=backups');
  await click('Set schedule');
  await dialog().getByLabel('Interval', { exact: true }).fill('12');
  await confirm('Save');
  await see('Every 12 h');
  await expect(page.getByRole('row', { name: /^Good.*Stack notes/ })).toHaveCount(2);
  await write('three');
  await click('Back up now');
  await see('Stack notes (manual)');
  await see('Backup completed and verified');
  await write('mistake');

  await click('Restore');
  await dialog().getByLabel('New stack name').fill('staging');
  await see('Create staging_db on');
  await confirm('Restore');
  await expect(page).toHaveURL(/name=staging/);
  await see('Restore completed');
  await expectData('three', 'staging');
  await expectData('mistake');
  await swarm('h1', 'stack', 'rm', 'staging');

  await open('/');
  const user = new CountingUser(page);
  await user.click(page.getByRole('table').getByRole('link', { name: 'notes', exact: true }));
  await user.click(page.getByRole('main').getByRole('link', { name: 'Backups', exact: true }));
  await user.click(page.getByRole('button', { name: 'Restore', exact: true }).first());
  await see('Overwrite notes_db on h2');
  await expect(dialog().getByRole('button', { name: 'Restore' })).toBeDisabled();
  await inspect('stack-plan');
  await user.type(dialog().getByLabel(/to confirm$/), 'notes');
  await user.click(dialog().getByRole('button', { name: 'Restore' }));
  await see('Restore completed');
  expect(user.effort).toEqual({ clicks: 4, fields: 1 });
  await inspect('stack-backups');
  await expectData('three');
});

test('restores a removed stack from the backups page', async () => {
  await write('mistake');
  await swarm('h1', 'stack', 'rm', 'notes');
  await open('/settings/backups');
  await expect(page.getByRole('listitem').filter({ hasText: 'notes' })).toContainText('removed');
  await click('Restore notes');
  await see('Create notes_app');
  await confirm('Restore', 'notes');
  await see('Restore completed');
  await expectData('three');
});

test('moves a data directory with its volume, and removes the stale volume', async () => {
  await move(uploads, 'h2', 'h3');
  await expectData('three');
  await openCopy('notes_db', 'h2');
  await see('Stale copies are not backed up.');
  await inspect('stale-copy');
  await choose('Remove');
  await confirm('Remove', 'notes_db');
});

test('recovers a lost node from a backup that predates the move, over a stale copy', async () => {
  await lab.crash('h3');
  await open('/volumes/recovery');
  await see('Backed up');
  await page.getByLabel('Target node').selectOption('h2');
  await see('Cannot be restored');
  await page.getByLabel('Replace stale copies').check();
  await see('Will be restored on h2');
  await inspect('recovery');
  await click('Restore 2 volumes');
  await click('Restore from backup', dialog());
  await see('No volumes are unavailable.');
  await expectData('three');
});

test('explains missing data, and starts empty on request', async () => {
  // The command would wait for the task on the lost node.
  await swarm('h1', 'stack', 'stop', '--detach', 'notes');
  await expect.poll(() => docker('h2', 'ps', '--quiet', '--filter', 'name=notes_app')).toBe('');
  await onHost('h2', 'rm', '-r', uploads);
  await swarm('h1', 'stack', 'start', '--detach', 'notes');
  await open('/volumes');
  await see('1 volume has missing, outdated or diverged data');
  await inspect('volumes');
  await openCopy(uploads, 'h2');
  await expect(page.locator('div[data-finding^="sched.volume"]')).toContainText('h2');
  await inspect('missing-data');
  await choose('Start empty');
  await confirm('Start empty', uploads);
  await expect.poll(() => write('four').catch(String)).toBe('four');
});

test('warns about a new passphrase, marks older backups, and verifies one with the old passphrase', async () => {
  await open('/settings/backups');
  await click('Edit');
  await dialog().getByLabel('Passphrase').fill('the second passphrase');
  await see('Existing backups still need the old passphrase.');
  await confirm('Save');
  await see('Needs an earlier passphrase');
  await page
    .getByRole('row', { name: /Cluster \(manual\)/ })
    .getByRole('button', { name: /^Verify/ })
    .first()
    .click();
  await dialog().getByLabel('Backup passphrase').fill(FIRST_PASSPHRASE);
  // The check replaces the backup's record, which must not close the dialog.
  const name = await dialog().getByRole('heading').innerText();
  writeFileSync(join(folder, 'passphrase'), FIRST_PASSPHRASE);
  await swarm('h1', 'backup', 'check', name, '--passphrase-file', join(folder, 'passphrase'));
  const poll = await page.waitForRequest('**/cluster/backups');
  await poll.response();
  await inspect('backup-details');
  await expect(dialog().getByLabel('Backup passphrase')).toHaveValue(FIRST_PASSPHRASE);
  await confirm('Verify');
  await see('This backup can be restored');
});
