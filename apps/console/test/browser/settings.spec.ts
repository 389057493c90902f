import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { PASSWORD } from '../fake-manager/password.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

let folder: string;

test.beforeEach(async ({ context, manager }) => {
  folder = mkdtempSync(join(tmpdir(), 'skep-settings-'));
  await signIn(context, manager);
});

test.afterEach(() => {
  rmSync(folder, { recursive: true });
});

test.describe('an image that requires credentials', () => {
  test.use({ scenario: 'trouble' });

  test('links to the dialog for its registry, and runs after credentials are saved', async ({
    page,
    manager,
    faults,
  }) => {
    await openLive(page, '/service?name=ledger');
    await page.getByRole('link', { name: 'Credentials for registry.example.org' }).click();
    const dialog = page.getByRole('dialog');
    await expect(dialog.getByLabel('Registry')).toHaveValue('registry.example.org');
    await dialog.getByLabel('Username').fill('ada');
    await dialog.getByLabel('Password', { exact: true }).fill('correct horse');
    await dialog.getByRole('button', { name: 'Save' }).click();
    await expect(page.getByRole('row', { name: /registry\.example\.org.*ada.*all services/ })).toBeVisible();
    expect(manager.world.view.list('login')).toContainEqual(
      expect.objectContaining({
        registry: 'registry.example.org',
        credentials: { username: 'ada', password: 'correct horse' },
      }),
    );
    const states = () =>
      manager.world.view
        .list('task')
        .flatMap((each) => (each.serviceName === 'ledger' ? [each.status.state] : []));
    await expect.poll(states).toContain('running');
    await page.getByRole('button', { name: 'Remove credentials for registry.example.org' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
    await expect(page.getByRole('row', { name: /registry\.example\.org/ })).toHaveCount(0);
    expect(faults).toEqual([]);
  });
});

test.describe('backups', () => {
  test.use({ scenario: 'empty' });

  test('can be scheduled, created, verified and disabled', async ({ page, faults }) => {
    await openLive(page, '/settings/backups');
    await page.getByRole('button', { name: 'Set schedule' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Directory', { exact: true }).fill(join(folder, 'nowhere'));
    await expect(dialog.getByLabel('Latest')).toHaveValue('3');
    // The fake cluster has no agents that could send volumes.
    await expect(dialog.getByLabel('Volumes', { exact: true })).toHaveValue('all');
    await dialog.getByLabel('Volumes', { exact: true }).selectOption('none');
    await dialog.getByLabel('Passphrase').fill('correct horse battery');
    await dialog.getByRole('button', { name: 'Save' }).click();
    await expect(dialog.getByRole('alert')).toContainText('nowhere');
    await dialog.getByLabel('Directory', { exact: true }).fill(folder);
    await dialog.getByRole('button', { name: 'Save' }).click();
    await expect(page.getByText('Daily at 03:30')).toBeVisible();
    // The schedule's time zone can differ from the user's.
    await expect(page.getByText(/03:30 [A-Z]{3}/)).toBeVisible();
    await expect(page.getByRole('row', { name: /^Good/ })).toHaveCount(1);
    await page.getByRole('button', { name: 'Back up now' }).click();
    await expect(page.getByText('Backup completed and verified')).toBeVisible();
    await expect(page.getByRole('row', { name: /^Good/ })).toHaveCount(2);
    expect(readdirSync(folder).filter((name) => name.endsWith('.backup'))).toHaveLength(2);
    await page.getByRole('button', { name: 'Verify', exact: true }).click();
    await expect(page.getByText('This backup can be restored')).toBeVisible();
    await page.getByRole('button', { name: 'Disable' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Disable' }).click();
    await expect(page.getByText('Scheduled backups are disabled.')).toBeVisible();
    expect(faults).toEqual([]);
  });
});

test('previews an upgrade, stops at a failed node, and resumes to completion', async ({
  page,
  manager,
  faults,
}) => {
  mkdirSync(join(folder, 'skep-0.6.0-linux-x64'));
  const file = join(folder, 'skep-0.6.0-linux-x64.tar.xz');
  expect(spawnSync('tar', ['-cJf', file, '-C', folder, 'skep-0.6.0-linux-x64']).status).toBe(0);
  manager.upgrades?.broken.add('worker-2');
  await openLive(page, '/settings/upgrade');
  await expect(page.getByRole('heading', { name: 'All 7 nodes run 0.5.0' })).toBeVisible();
  await page.getByRole('button', { name: 'Upgrade cluster' }).click();
  const dialog = page.getByRole('dialog');
  // setInputFiles ignores the filter of the file picker.
  await expect(dialog.getByLabel('Packages')).toHaveAttribute('accept', /\.xz\b/);
  await dialog.getByLabel('Packages').setInputFiles(file);
  await expect(dialog.getByText('0.6.0 for amd64')).toBeVisible();
  await expect(dialog.getByRole('listitem').last()).toContainText('manager-1');
  await dialog.getByRole('button', { name: 'Upgrade 7 nodes' }).click();
  // Speed up the simulated time.
  const fastForward = setInterval(() => {
    manager.world.pass(1_000);
  }, 20);
  const reason = page.getByRole('main').getByRole('alert');
  await expect(reason).toContainText('Stopped at worker-2');
  await expect(reason).toContainText('No space left on device');
  await expect(page.getByRole('row', { name: /^Upgraded worker-1 / })).toBeVisible();
  await page.getByRole('button', { name: 'Resume' }).click();
  await expect(page.getByRole('heading', { name: 'All 7 nodes run 0.6.0' })).toBeVisible();
  clearInterval(fastForward);
  expect(faults).toEqual([]);
});

test('a viewer sees all settings, with every action disabled', async ({ page, context, manager }) => {
  await manager.admin.call('createUser', { body: { name: 'eve', role: 'viewer', password: PASSWORD } });
  await context.clearCookies();
  await context.request.post(`${manager.url}/api/v1/session`, {
    data: { username: 'eve', password: PASSWORD },
    headers: { 'x-requested-with': 'console' },
  });
  for (const [path, seen, actions] of [
    ['cluster', 'Task history limit', /^(edit|enable|show tokens)$/i],
    ['managers', '3 managers, 3 reachable', /^make leader/i],
    ['registries', 'docker-credential-ecr-login', /credentials/i],
    ['backups', '/mnt/backups', /^(back up now|edit|disable|verify)/i],
    ['upgrade', 'All 7 nodes run 0.5.0', /upgrade cluster/i],
  ] as const) {
    await openLive(page, `/settings/${path}`);
    await expect(page.getByText(seen).first()).toBeVisible();
    const buttons = page.getByRole('main').getByRole('button', { name: actions });
    expect(await buttons.count()).toBeGreaterThan(0);
    for (const button of await buttons.all()) {
      await expect(button).toHaveAttribute('aria-disabled', 'true');
    }
  }
});

test('shows measured usage, and only reservations without measurements', async ({ page, manager }) => {
  await openLive(page, '/node?name=manager-1');
  await expect(page.getByText('CPU usage')).toBeVisible();
  await expect(page.getByText(/ of 200 GiB/)).toBeVisible();
  manager.world.cluster.first.usageView = {
    node: () => undefined,
    task: () => undefined,
    route: () => undefined,
    requests: () => undefined,
  };
  await openLive(page, '/node?name=manager-1');
  await expect(page.getByText('CPU reserved')).toBeVisible();
  await expect(page.getByText('CPU usage')).toHaveCount(0);
});

test('resumes a cancelled CA rotation', async ({ page, manager, faults }) => {
  await manager.admin.call('rotateCa', { body: {} });
  // The fake nodes renew no certificates, and a rotation that is cancelled in its first phase cannot be resumed.
  manager.world.changeInBatches((tx) => {
    for (const { id, caRotation } of tx.list('cluster')) {
      tx.patch('cluster', id, { caRotation: caRotation && { ...caRotation, phase: 'issue' } });
    }
  });
  await manager.admin.call('cancelCaRotation');
  await openLive(page, '/settings/cluster');
  await expect(page.getByText('The CA rotation is being cancelled.')).toBeVisible();
  await page.getByRole('button', { name: 'Resume rotation' }).click();
  await expect(page.getByRole('button', { name: 'Cancel rotation' })).toBeVisible();
  expect((await manager.admin.call('getCaStatus')).rotation?.isCancelled).toBeFalsy();
  expect(faults).toEqual([]);
});
