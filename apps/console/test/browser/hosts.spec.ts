import { PASSWORD } from '../fake-manager/password.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('filters, stops, starts and removes standalone containers, but not task containers', async ({
  page,
  faults,
}) => {
  await openLive(page, '/containers');
  await expect(page.getByRole('row', { name: /Running pg worker-1/ })).toBeVisible();
  await page.getByLabel('Filter containers').fill('kind:task service:shop_web');
  await expect(page.getByRole('row', { name: /shop_web/ })).toHaveCount(6);
  await expect(page.getByRole('button', { name: /^Stop shop_web\.1/ })).toHaveAttribute(
    'aria-disabled',
    'true',
  );
  await page.getByLabel('Filter containers').fill('kind:standalone');
  await page.getByRole('button', { name: 'Stop pg' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Stop' }).click();
  await expect(page.getByRole('row', { name: /Stopped pg worker-1/ })).toBeVisible();
  await page.getByRole('button', { name: 'Start pg' }).click();
  await expect(page.getByRole('row', { name: /Running pg worker-1/ })).toBeVisible();
  await page.getByRole('button', { name: 'Actions for import' }).click();
  await page.getByRole('menuitem', { name: 'Remove' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
  await expect(page.getByRole('link', { name: 'import', exact: true })).toHaveCount(0);
  expect(faults).toEqual([]);
});

test.describe('in a cluster with a crash loop', () => {
  test.use({ scenario: 'trouble' });

  test('the container list hides exited task containers until they are requested', async ({ page }) => {
    await openLive(page, '/containers');
    const exited = page.getByRole('row', { name: /^Exited.* \w+\.\d+\./ });
    const show = page.getByRole('checkbox', { name: /^Show \d+ exited task containers?$/ });
    await expect(show).not.toBeChecked();
    await expect(page.getByRole('link', { name: 'import', exact: true })).toBeVisible();
    await expect(exited).toHaveCount(0);
    await show.check();
    await expect(exited.first()).toBeVisible();
  });
});

test('a container page shows its ports, volumes and live logs', async ({ page, faults }) => {
  await openLive(page, '/containers?q=pg');
  await page.getByRole('link', { name: 'pg', exact: true }).click();
  await expect(page.getByText('5432 → 5432/tcp')).toBeVisible();
  await page.getByRole('link', { name: 'Logs' }).last().click();
  await expect(page.getByText('WARN no configuration, using defaults')).toBeVisible();
  await page.getByRole('searchbox').fill('no config');
  await page.getByRole('button', { name: 'Pin to dock' }).click();
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('log')).toContainText('WARN no configuration, using defaults');
  await expect(dock.getByRole('searchbox')).toHaveValue('no config');
  await dock.getByRole('button', { name: 'Close tab' }).click();
  await page.getByRole('link', { name: 'Overview' }).last().click();
  await page.getByRole('link', { name: 'pgdata' }).click();
  await expect(page.getByRole('heading', { name: 'pgdata' })).toBeVisible();
  expect(faults).toEqual([]);
});

test('opens a shell in a standalone container, in the dock and on its page', async ({ page, faults }) => {
  await openLive(page, '/containers?q=pg');
  await page
    .locator('tr[data-row]')
    .filter({ has: page.getByRole('link', { name: 'pg', exact: true }) })
    .focus();
  await page.keyboard.press('x');
  const dock = page.getByRole('region', { name: 'Dock' });
  await expect(dock.getByRole('tab', { name: 'pg@worker-1' })).toBeVisible();
  await expect(dock.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  await page.keyboard.type('exit 0\n');
  await expect(dock.getByText('Exited (0)')).toBeVisible();
  await dock.getByRole('button', { name: 'Close tab' }).click();
  await page.getByRole('link', { name: 'pg', exact: true }).click();
  await page.getByRole('link', { name: 'Shell', exact: true }).click();
  await expect(page.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  expect(faults).toEqual([]);
});

test('pulls an image on selected nodes, and previews a prune before running it', async ({ page, faults }) => {
  await openLive(page, '/images');
  await page.getByRole('button', { name: 'Pull image' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Image').fill('nginx:1.27');
  await dialog.getByRole('button', { name: 'None' }).click();
  await dialog.getByLabel('worker-1').check();
  await dialog.getByLabel('worker-2').check();
  await dialog.getByRole('button', { name: 'Pull' }).click();
  await expect(dialog.getByRole('listitem').filter({ hasText: 'Done' })).toHaveCount(2);
  await dialog.getByRole('button', { name: 'Close' }).last().click();
  const row = page.getByRole('row', { name: /nginx:1\.27.*2 of 7/ });
  await expect(row).toBeVisible();
  await row.getByRole('button', { name: /^2 of 7/ }).press('Enter');
  await expect(page.getByRole('menuitem')).toHaveText([/^worker-1/, /^worker-2/]);
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Prune' }).click();
  await expect(dialog.getByText('debian:12')).toBeVisible();
  await dialog.getByRole('button', { name: 'Remove 3 items' }).click();
  await expect(dialog.getByText('Removed 3 items.')).toBeVisible();
  await expect(dialog.getByText('Nothing to prune.')).toBeVisible();
  expect(faults).toEqual([]);
});

test('distinguishes local images with the same tag, and copies one to other nodes', async ({
  page,
  manager,
  faults,
}) => {
  manager.hosts.build('worker-1', 'theme:2');
  manager.hosts.build('worker-2', 'theme:2');
  await openLive(page, '/images?q=theme');
  const notes = page.getByText(
    'Only on worker-1, not in any registry. theme:2 refers to a different image on other nodes.',
  );
  await expect(notes).toBeVisible();
  const row = page.getByRole('row', { name: /theme:2.*1 of 7/ });
  await expect(row).toHaveCount(2);
  await row.first().getByRole('button', { name: 'Copy theme:2 to nodes…' }).click();
  const dialog = page.getByRole('dialog', { name: 'Copy image to nodes' });
  // Nodes without the image are preselected, including the one with another image under the same tag.
  await expect(dialog.getByRole('checkbox', { checked: true })).toHaveCount(6);
  await dialog.getByRole('button', { name: 'Copy', exact: true }).click();
  await expect(dialog.getByRole('listitem').filter({ hasText: 'Done' })).toHaveCount(6);
  await dialog.getByRole('button', { name: 'Close' }).last().click();
  await expect(page.getByRole('row', { name: /theme:2.*7 of 7/ })).toBeVisible();
  await expect(page.getByText('Not in any registry.', { exact: false })).toBeVisible();
  await expect(page.getByText('refers to a different image on other nodes')).toHaveCount(0);
  await page.getByRole('button', { name: 'Remove theme:2' }).click();
  await expect(page.getByRole('dialog')).toContainText('It is not in any registry and cannot be recovered.');
  expect(faults).toEqual([]);
});

test('a table in a panel is aligned with the panel title', async ({ page }) => {
  await openLive(page, '/network?name=shop_default');
  const title = await page.getByRole('heading', { name: 'Connected services' }).boundingBox();
  const table = page.getByRole('columnheader', { name: 'Service', exact: true });
  const first = await table.getByRole('button').boundingBox();
  expect(first?.x).toBeCloseTo(title?.x ?? 0, 0);
});

test('browses a volume, uploads a file, and removes the volume after name confirmation', async ({
  page,
  faults,
}) => {
  await openLive(page, '/volume?name=old-uploads&node=worker-1');
  await expect(page.getByText('12 MiB')).toBeVisible();
  await page.getByRole('button', { name: 'base' }).click();
  await page.getByRole('button', { name: '1', exact: true }).click();
  await expect(page.getByRole('link', { name: 'pg_filenode.map' })).toBeVisible();
  await page.getByRole('button', { name: 'Files /' }).click();
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: 'notes.txt' }).click();
  expect((await download).suggestedFilename()).toBe('notes.txt');
  const chooser = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: 'Upload' }).click();
  await (
    await chooser
  ).setFiles({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('longer than it was') });
  await page.getByRole('dialog').getByRole('button', { name: 'Replace' }).click();
  await expect(page.getByRole('row', { name: /notes\.txt 18 B/ })).toBeVisible();
  await page.getByRole('button', { name: 'Remove' }).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog.getByText('12 MiB of data is permanently deleted.')).toBeVisible();
  await expect(dialog.getByRole('button', { name: 'Remove' })).toHaveAttribute('aria-disabled', 'true');
  await dialog.getByRole('textbox').fill('old-uploads');
  await dialog.getByRole('button', { name: 'Remove' }).click();
  await expect(page).toHaveURL(/\/volumes$/);
  await expect(page.getByRole('link', { name: 'old-uploads' })).toHaveCount(0);
  expect(faults).toEqual([]);
});

test('a volume moves with its service, and the source stays as a stale copy', async ({
  page,
  manager,
  faults,
}) => {
  manager.volumes.addDatabase('db', 'worker-2');
  manager.volumes.isCopyPaused = true;
  await openLive(page, '/volumes');
  await page.getByRole('button', { name: 'Actions for db_data on worker-2' }).click();
  await page.getByRole('menuitem', { name: 'Move', exact: true }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Target node').selectOption('worker-3');
  await dialog.getByRole('button', { name: 'Move', exact: true }).click();
  await expect(page.getByRole('img', { name: '300 MiB of 734 MiB' })).toBeVisible();
  manager.volumes.isCopyPaused = false;
  manager.world.pass(2_000);
  await expect(page.getByRole('row', { name: /^Bound db_data worker-3 .* db / })).toBeVisible();
  await expect(page.getByRole('row', { name: /^Stale db_data worker-2/ })).toBeVisible();
  await page.getByRole('listitem').getByRole('link', { name: 'db_data' }).click();
  await expect(page.getByRole('heading', { name: /^Copy on/ })).toHaveCount(2);
  await expect(page.getByText('not calculated')).toHaveCount(2);
  expect(faults).toEqual([]);
});

test('shows diverged copies side by side until one is chosen', async ({ page, manager, faults }) => {
  manager.volumes.addDatabase('db', 'worker-2');
  manager.volumes.diverge('db_data', ['worker-2', 'worker-3']);
  await openLive(page, '/');
  await page.locator('li[data-finding]').getByRole('link', { name: 'db_data' }).first().click();
  await expect(page.getByText('Diverged', { exact: true })).toHaveCount(2);
  await expect(page.getByRole('button', { name: 'Restore from backup' })).toHaveCount(1);
  await page.getByRole('button', { name: 'Use this copy' }).last().click();
  await page.getByRole('dialog').getByRole('button', { name: 'Use this copy' }).click();
  await expect(page.getByText('Another copy replaced this one.')).toBeVisible();
  await expect(page.getByText('Diverged', { exact: true })).toHaveCount(0);
  expect(faults).toEqual([]);
});

test('recovery restores the volumes of a lost node, and names those without a backup', async ({
  page,
  manager,
  faults,
}) => {
  manager.volumes.addDatabase('db', 'worker-2');
  manager.volumes.addDatabase('queue', 'worker-2');
  manager.volumes.backUp('worker-2', 'db_data');
  await manager.world.loseNode('worker-2');
  await openLive(page, '/');
  await page.getByRole('link', { name: 'Recover volumes' }).click();
  await page.getByLabel('Target node').selectOption('worker-3');
  const line = (name: string) => page.getByRole('listitem').filter({ hasText: name });
  await expect(line('db_data')).toContainText('Will be restored on worker-3');
  await expect(line('queue_data')).toContainText('Cannot be restored');
  expect(manager.world.view.list('volumeTransfer')).toEqual([]);
  await page.getByRole('button', { name: 'Restore 1 volume' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Restore from backup' }).click();
  await expect(line('restore on worker-3')).toBeVisible();
  manager.world.pass(2_000);
  await expect(line('restore on worker-3')).toContainText('Completed');
  await openLive(page, '/service?name=queue');
  await expect(page.getByRole('link', { name: 'Volume queue_data' })).toBeVisible();
  expect(faults).toEqual([]);
});

test('does not show a volume under the URL of a same-named volume on another node', async ({
  page,
  faults,
}) => {
  await openLive(page, '/volume?name=old-uploads&node=worker-1');
  await expect(page.getByText('12 MiB')).toBeVisible();
  await page.evaluate(() => {
    window.history.pushState(null, '', '/volume?name=old-uploads&node=worker-2');
  });
  await expect(page.getByText('Volume not found')).toBeVisible();
  await expect(page.getByText('12 MiB')).toHaveCount(0);
  expect(faults).toEqual([]);
});

test('a viewer sees the required permission and cannot browse volumes', async ({
  page,
  context,
  manager,
}) => {
  await manager.admin.call('createUser', { body: { name: 'eve', role: 'viewer', password: PASSWORD } });
  await context.clearCookies();
  await context.request.post(`${manager.url}/api/v1/session`, {
    data: { username: 'eve', password: PASSWORD },
    headers: { 'x-requested-with': 'console' },
  });
  await openLive(page, '/volume?name=pgdata&node=worker-1');
  await expect(
    page.getByRole('heading', { name: 'You do not have permission to browse volumes' }),
  ).toBeVisible();
  await expect(page.getByText('Requires the permission volume.read')).toBeVisible();
  await openLive(page, '/images');
  await expect(page.getByRole('button', { name: 'Pull image' })).toHaveAttribute('aria-disabled', 'true');
});

test('a network page shows its services, ports and tasks', async ({ page, faults }) => {
  await openLive(page, '/networks');
  await page.getByRole('link', { name: 'shop_default' }).click();
  await expect(page.getByRole('row', { name: /shop_api/ })).toBeVisible();
  await expect(page.getByText('8443/tcp')).toBeVisible();
  await expect(page.getByRole('link', { name: 'shop_web.1' })).toBeVisible();
  expect(faults).toEqual([]);
});

test('a network page lists attached standalone containers', async ({ page, manager }) => {
  const { world } = manager;
  const network = world.view.list('network').find(({ spec }) => spec.name === 'shop_default');
  world.changeInBatches((tx) => {
    if (network !== undefined) {
      tx.update('network', { ...network, spec: { ...network.spec, attachable: true } });
      tx.create('attachment', {
        id: 'a'.repeat(25),
        containerId: 'c'.repeat(64),
        name: 'psql',
        isRunning: true,
        nodeId: world.node('worker-1').id,
        networks: [{ networkId: network.id, addresses: ['10.20.0.77/24'] }],
      });
    }
  });
  await openLive(page, '/network?name=shop_default');
  const attachment = page.getByRole('listitem').filter({ hasText: 'psql' });
  await expect(attachment).toContainText('worker-1');
  await expect(attachment).toContainText('10.20.0.77/24');
});

test.describe('with a node that is down', () => {
  test.use({ scenario: 'trouble' });

  test('lists report the unreachable node and show the other nodes', async ({ page }) => {
    await openLive(page, '/containers');
    await expect(page.getByText('Could not query 1 node')).toBeVisible();
    await expect(page.getByRole('listitem').filter({ hasText: 'worker-4 is down.' })).toBeVisible();
    await expect(page.getByRole('link', { name: 'pg', exact: true })).toBeVisible();
  });
});

test('warns before a label removal that evicts tasks, and applies other label changes directly', async ({
  page,
  manager,
  faults,
}) => {
  const constraints = ['node.hostname==worker-1', 'node.labels.zone==west'];
  await manager.admin.call('createService', {
    body: {
      name: 'western',
      task: { container: { image: 'web:1' }, placement: { constraints } },
      mode: { type: 'replicated', replicas: 1 },
    },
  });
  const label = (key: string) => () => manager.world.node('worker-1').spec.labels?.[key];
  await openLive(page, '/node?name=worker-1');
  await expect(page.getByText('The node renews it automatically.')).toBeVisible();
  await page.getByRole('button', { name: 'Remove label zone' }).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog.getByRole('listitem').filter({ hasText: 'western' })).toContainText(
    '1 task keeps running, but cannot restart: no other suitable node',
  );
  expect(label('zone')()).toBe('west');
  await dialog.getByRole('button', { name: 'Change labels' }).click();
  await expect(dialog).toHaveCount(0);
  await expect.poll(label('zone')).toBeUndefined();
  await page.getByLabel('Add label (key=value)').fill('rack=4');
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  await expect.poll(label('rack')).toBe('4');
  expect(faults).toEqual([]);
});

test('shows the progress of a joining node, and generates cloud-init user data', async ({
  page,
  manager,
  faults,
}) => {
  await openLive(page, '/nodes/add');
  await expect(page.getByText('Waiting for a host to join.')).toBeVisible();
  const id = manager.world.newId();
  const addr = '10.88.0.99';
  manager.world.changeInBatches((tx) => {
    tx.create('node', {
      id,
      spec: { role: 'worker', availability: 'active' },
      status: { state: 'unknown', addr },
    });
  });
  const joiningNode = (name: string) =>
    page.getByRole('listitem').filter({ has: page.getByRole('link', { name }) });
  await expect(joiningNode(id.slice(0, 12))).toContainText('Connecting…');
  manager.world.changeInBatches((tx) => {
    tx.patch('node', id, {
      description: {
        hostname: 'late-1',
        platform: { architecture: 'x86_64', os: 'linux' },
        resources: { nanoCpus: 4e9, memoryBytes: 8 * 1024 ** 3 },
        engine: { version: '0.1.0' },
      },
      status: { state: 'ready', addr },
    });
  });
  await expect(joiningNode('late-1')).toContainText('Accepting tasks');
  await page.getByRole('button', { name: 'cloud-init' }).click();
  await page.getByLabel('Package URL').fill('https://files.example.org/skep.deb');
  await expect(page.getByRole('group', { name: 'User data for the new host' })).toContainText(
    '"retry", "apt-get", "install", "-y", "/var/tmp/skep.deb"]',
  );
  await page.getByRole('button', { name: 'Show checklist' }).click();
  await expect(page.getByText("bash -c '</dev/tcp/10.88.0.1/2377'")).toBeVisible();
  expect(faults).toEqual([]);
});
