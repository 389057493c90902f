import { join } from 'node:path';

import type { Page } from '@playwright/test';

import { PASSWORD } from '../fake-manager/password.ts';
import { startFakeManager } from '../fake-manager/server.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }, { title }) => {
  if (!title.includes('@signed-out')) {
    await signIn(context, manager);
  }
});

test('the setup link creates the administrator only once @signed-out', async ({ page }) => {
  const fresh = await startFakeManager({
    scenario: 'empty',
    root: join(import.meta.dirname, '../../out'),
    isSetUp: false,
  });
  await page.goto(`${fresh.url}/setup`);
  await expect(page.getByText('This setup link has no token.')).toBeVisible();
  await expect(page.getByLabel('Username')).toHaveCount(0);
  // Only the fragment changes, as when the user pastes the link into the same tab.
  await page.goto(`${fresh.url}/setup#token=SKEPSET-1`);
  await page.getByLabel('Password', { exact: true }).fill('correct horse battery');
  expect(new URL(page.url()).hash).toBe('');
  await page.getByRole('button', { name: 'Create and sign in' }).click();
  await expect(page.getByRole('heading', { level: 1 })).toContainText('No services yet');
  await page.goto(`${fresh.url}/setup#token=SKEPSET-1`);
  await expect(page.getByText('This cluster already has an administrator.')).toBeVisible();
  await fresh.stop();
});

test('a new setup link creates another administrator when none can sign in @signed-out', async ({ page }) => {
  const root = join(import.meta.dirname, '../../out');
  const fresh = await startFakeManager({ scenario: 'empty', root, isSetUp: false });
  fresh.world.cluster.commit((tx) =>
    tx.create('user', { id: 'lost', name: 'lost', role: 'admin', passwordHash: '' }),
  );
  await page.goto(`${fresh.url}/setup#token=SKEPSET-1`);
  await page.getByRole('button', { name: 'Create another administrator' }).click();
  await page.getByLabel('Password', { exact: true }).fill('correct horse battery');
  await page.getByRole('button', { name: 'Create and sign in' }).click();
  await expect(page.getByRole('heading', { level: 1 })).toContainText('No services yet');
  await fresh.stop();
});

test('shows a port conflict at the port field', async ({ page }) => {
  await openLive(page, '/deploy');
  await page.getByLabel('Image', { exact: true }).fill('nginx:alpine');
  await page.getByRole('button', { name: 'Publish port' }).click();
  await page.getByLabel('Published port 1').fill('443');
  await page.getByLabel('Target port 1').fill('80');
  await expect(page.getByText("port '443' is already in use by service 'shop_web'").first()).toBeVisible();
  await expect(page.getByLabel('Published port 1')).toHaveAttribute('aria-invalid', 'true');
});

test('keeps input intact during fifty updates per second', async ({ page, manager }) => {
  await openLive(page, '/deploy');
  const flood = setInterval(() => {
    manager.world.changeInBatches((tx) => {
      for (const task of tx.list('task').slice(0, 5)) {
        tx.patch('task', task.id, { startAfterMs: performance.now() });
      }
    });
  }, 20);
  const image = page.getByLabel('Image', { exact: true });
  await image.pressSequentially('registry.example.net/team/app:1.2.3', { delay: 15 });
  await image.press('Home');
  await image.pressSequentially('x', { delay: 50 });
  clearInterval(flood);
  await expect(image).toHaveValue('xregistry.example.net/team/app:1.2.3');
});

/** Returns all drafts in the browser's database as JSON. */
function storedDrafts(page: Page): Promise<string> {
  return page.evaluate(async () => {
    const resultOf = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => {
        request.addEventListener('success', () => {
          resolve(request.result);
        });
      });
    const database = await resultOf(indexedDB.open('skep'));
    const drafts = await resultOf(database.transaction('drafts').objectStore('drafts').getAll());
    database.close();
    return JSON.stringify(drafts);
  });
}

test('a draft survives a reload, and can be discarded', async ({ page }) => {
  await openLive(page, '/stacks/new');
  await page.getByLabel('Stack name').fill('blog');
  await page.locator('.cm-content').click();
  await page.keyboard.press('Control+End');
  await page.keyboard.type('# mine');
  await expect.poll(() => storedDrafts(page)).toContain('# mine');
  await page.reload();
  await expect(page.getByText(/Restored draft from /)).toBeVisible();
  await expect(page.getByLabel('Stack name')).toHaveValue('blog');
  await expect(page.locator('.cm-content')).toContainText('# mine');
  await page.getByRole('button', { name: 'Discard draft' }).click();
  await expect(page.locator('.cm-content')).not.toContainText('# mine');
});

test('shows and resets stack drift, and rolls back to an earlier revision', async ({ page, manager }) => {
  const params = { stack: 'shop' };
  const { source } = await manager.admin.call('getStackSource', { params });
  await manager.admin.call('deployStack', {
    params,
    body: { source: source.replace('shop/web:8.2.1', 'shop/web:9.0.0'), message: 'the new front' },
  });
  await manager.admin.call('scaleService', { params: { service: 'shop_worker' }, body: { replicas: 6 } });
  await openLive(page, '/stack?name=shop&tab=source');
  await expect(page.getByText('The stack has drifted from its Compose file (revision 2)')).toBeVisible();
  await page.getByRole('button', { name: 'Reset to Compose file' }).click();
  await expect(page.getByRole('dialog').getByText('2 tasks stop').first()).toBeVisible();
  await page.getByRole('dialog').getByRole('button', { name: 'Reset' }).click();
  await expect(page.getByText('The stack has drifted from its Compose file')).toBeHidden();
  expect(manager.world.service('shop_worker')?.spec.mode).toEqual({ type: 'replicated', replicas: 4 });

  await page.getByRole('link', { name: 'Deployments', exact: true }).last().click();
  await page.getByRole('button', { name: 'Revisions' }).click();
  await expect(page.getByText('the new front')).toBeVisible();
  await page.getByRole('button', { name: 'Changes in revision 1' }).click();
  await expect(page.getByRole('group', { name: 'Diff with revision 3' })).toContainText('shop/web:8.2.1');
  // A rollback restarts only the slots whose old task has stopped.
  const countOld = () =>
    manager.world.view
      .list('task')
      .filter(
        ({ spec, desiredState }) => spec.container.image.includes('web:8.2.1') && desiredState === 'running',
      ).length;
  await expect.poll(countOld).toBeLessThanOrEqual(4);
  await page.getByRole('button', { name: 'Roll back to revision 1' }).click();
  await expect(
    page
      .getByRole('dialog')
      .getByText(/tasks restart/)
      .first(),
  ).toBeVisible();
  expect(manager.world.service('shop_web')?.spec.task.container.image).toContain('web:9.0.0');
  await page.getByRole('dialog').getByLabel('Deploy message (optional)').fill('the new front is slow');
  await page.getByRole('dialog').getByRole('button', { name: 'Roll back to revision 1' }).click();
  await expect(page.getByRole('listitem').filter({ hasText: 'the new front is slow' })).toContainText(
    'Current',
  );
  expect(manager.world.service('shop_web')?.spec.task.container.image).toContain('web:8.2.1');

  manager.world.changeInBatches((tx) => {
    const good = [{ revision: 2, services: [], objectIds: [], volumes: [] }];
    tx.patch('stack', tx.byName('stack', 'shop')?.id ?? '', { releases: { good, history: [] } });
  });
  await expect(page.getByRole('listitem').filter({ hasText: 'Last good revision' })).toContainText('#2');
  manager.history.isDown = true;
  await page.reload();
  await expect(page.getByText('the history database is unavailable').last()).toBeVisible();
  await expect(page.getByRole('button', { name: 'Roll back to revision 2' })).toBeVisible();
});

test('deploys a compose file with its override, variables and referenced files', async ({
  page,
  manager,
}) => {
  await openLive(page, '/stacks/new');
  const chooser = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: 'Open files' }).click();
  const file = (name: string, text: string) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(text) });
  await (
    await chooser
  ).setFiles([
    file('site.yaml', 'services:\n  web:\n    image: "nginx:${TAG}"\n    env_file: ./conf/web.env\n'),
    file('site.override.yaml', 'services:\n  web:\n    deploy: { replicas: 3 }\n'),
    file('.env', 'TAG=1.28\nUNUSED=1\n'),
  ]);
  await expect(page.getByLabel('Stack name')).toHaveValue('site');
  const missing = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: 'Browse… ./conf/web.env' }).click();
  await (await missing).setFiles(file('production.env', 'COLOUR=green\n'));
  await expect(page.getByText('3 tasks start').first()).toBeVisible();
  await page.getByRole('button', { name: 'Deploy stack' }).click();
  await expect(page).toHaveURL(/\/stack\?name=site/);
  expect(manager.world.service('site_web')?.spec.task.container).toMatchObject({
    image: 'nginx:1.28',
    env: ['COLOUR=green'],
  });
});

test('resumes live updates after the manager drops the socket', async ({ page, manager }) => {
  await openLive(page, '/services');
  manager.dropSockets();
  await expect(page.getByText('shop_web')).toBeVisible();
  manager.world.createService({
    name: 'late',
    task: { container: { image: 'nginx' } },
    mode: { type: 'replicated', replicas: 1 },
  });
  await expect(page.getByRole('link', { name: 'late' })).toBeVisible();
});

test('disables changes without quorum and explains why', async ({ page, manager }) => {
  await openLive(page, '/service?name=shop_web');
  manager.world.loseQuorum();
  await expect(page.getByRole('alert').filter({ hasText: 'lost quorum' })).toBeVisible();
  const deploy = page.getByRole('button', { name: 'Deploy new image' });
  await expect(deploy).toHaveAttribute('aria-disabled', 'true');
  await deploy.hover();
  await expect(page.getByRole('tooltip')).toContainText('lost quorum');
});

test('the audit page reports an unavailable history database, and other pages work', async ({
  page,
  manager,
}) => {
  manager.history.isDown = true;
  await openLive(page, '/audit');
  await expect(page.getByText('The history database is unavailable.', { exact: true })).toBeVisible();
  await page.getByRole('link', { name: /^Applications/ }).click();
  await expect(page.getByRole('link', { name: 'shop', exact: true })).toBeVisible();
});

test('prompts for the password after session expiry and retries the request', async ({
  page,
  context,
  manager,
}) => {
  await openLive(page, '/deploy');
  await page.getByLabel('Image', { exact: true }).fill('nginx:alpine');
  await expect(page.getByText('1 task starts')).toBeVisible();
  // The session ends with the request. Any earlier, a poll could open the prompt before the click.
  await page.route(
    '**/api/v1/services',
    async (route) => {
      await context.clearCookies();
      await route.continue();
    },
    { times: 1 },
  );
  await page.getByRole('button', { name: 'Create and start 1 task' }).click();
  await page.getByRole('dialog').getByLabel('Password').fill(PASSWORD);
  await page.getByRole('dialog').getByRole('button', { name: 'Sign in' }).click();
  await expect.poll(() => manager.world.service('nginx')?.spec.name).toBe('nginx');
});

test('shows the last state of a service that is removed while its page is open', async ({
  page,
  manager,
}) => {
  await openLive(page, '/service?name=mailer');
  await manager.admin.call('removeService', { params: { service: 'mailer' } });
  await expect(page.getByText('mailer was removed. This is its last known state.')).toBeVisible();
  await expect(page.getByRole('heading', { name: 'mailer' })).toBeVisible();
});

test('applies language and theme immediately and persists them', async ({ page }) => {
  await openLive(page, '/me');
  await page.getByLabel('Language').selectOption('fr');
  await expect(page.getByRole('heading', { name: 'Paramètres' })).toBeVisible();
  await expect(page.locator('html')).toHaveAttribute('lang', 'fr');
  await page.getByLabel('Thème').selectOption('light');
  await expect(page.locator('html')).toHaveAttribute('data-theme', 'light');
  await page.reload();
  await expect(page.getByRole('heading', { name: 'Paramètres' })).toBeVisible();
  await expect(page.locator('html')).toHaveAttribute('data-theme', 'light');
});

test('merges concurrent edits of a service without losing either', async ({ page, manager }) => {
  await openLive(page, '/deploy?service=mailer');
  await page.getByLabel('Name of variable 1').fill('TZ');
  await page.getByLabel('Value of TZ').fill('UTC');
  const mailer = manager.world.service('mailer');
  if (mailer === undefined) {
    throw new Error('no mailer');
  }
  const { env = [] } = mailer.spec.task.container;
  const container = {
    ...mailer.spec.task.container,
    image: 'registry.example.net/tools/mailer:2',
    env: [...env, 'THEIRS=1'],
  };
  await manager.admin.call('putService', {
    params: { service: 'mailer' },
    body: { ...mailer.spec, task: { ...mailer.spec.task, container } },
  });
  await expect(page.getByText(/changed.* Image .* → .*mailer:2, Environment/i)).toBeVisible();
  await expect(page.getByLabel('Value of TZ')).toHaveValue('UTC');
  await page.getByRole('button', { name: 'Merge their changes' }).click();
  await expect(page.getByRole('combobox', { name: 'Image' })).toHaveValue(
    'registry.example.net/tools/mailer:2',
  );
  await expect(page.getByTitle('task.container.env')).toHaveText('Environment');
  await page.getByRole('button', { name: 'Apply changes' }).click();
  await expect(page).toHaveURL(/\/service\?name=mailer/);
  expect(manager.world.service('mailer')?.spec.task.container).toMatchObject({
    image: 'registry.example.net/tools/mailer:2',
    env: ['TZ=UTC', 'LOG_LEVEL=info', 'THEIRS=1'],
  });
});

test.describe('with failing services', () => {
  test.use({ scenario: 'trouble' });

  test('events name their node or service', async ({ page, manager }) => {
    await openLive(page, '/events?q=worker-4');
    await expect(page.getByText('Node worker-4 is down.').first()).toBeVisible();
    await manager.admin.call('patchService', {
      params: { service: 'clock' },
      body: { task: { container: { image: 'busybox:1.38' } }, update: { monitorNs: 1 } },
    });
    await page.getByRole('searchbox').fill('rollout clock');
    await expect(page.getByText('Update of clock completed.').first()).toBeVisible();
  });

  test('groups repeated events, and shows events per service and node', async ({ page }) => {
    await openLive(page, '/events');
    const line = page
      .getByRole('listitem')
      .filter({ hasText: 'shop_search: The container exited with code 1.', hasNotText: 'Deployment of' });
    await expect(line).toHaveCount(1);
    await line.getByRole('button', { name: /^×\d+ since / }).click();
    await expect(line.getByText(/^shop_search\.\d: The container exited/).first()).toBeVisible();
    await page.getByRole('button', { name: 'Errors', exact: true }).click();
    await expect(page).toHaveURL(/[?&]severity=error/);
    await expect(line).toHaveCount(0);
    await expect(page.getByText('Node worker-4 is down.').first()).toBeVisible();
    await openLive(page, '/service?name=shop_web&tab=events');
    await expect(page.getByText(/ created service shop_web\./)).toBeVisible();
    await openLive(page, '/node?name=worker-4&tab=events');
    await expect(page.getByText('Node worker-4 is down.').first()).toBeVisible();
  });

  test('repeated exits with code 0 are a crash loop, and its page shows the last log lines', async ({
    page,
  }) => {
    await openLive(page, '/');
    const line = page.locator('p[data-finding]').filter({ hasText: 'with code 0' });
    await expect(line).toContainText('Crash loop, 0 of 1');
    await expect(line).toContainText(/Exited \d+ times since .*, most recently with code 0/);
    const seen = new Set<string>();
    for (let sample = 0; sample < 20; sample += 1) {
      seen.add((await line.textContent())?.includes('Crash loop, 0 of 1') === true ? 'loop' : 'other');
      await page.waitForTimeout(400);
    }
    expect([...seen]).toEqual(['loop']);
    await page.getByRole('table').getByRole('link', { name: 'tick' }).click();
    await expect(page.locator('div[data-finding]').getByText('unknown key "prot"')).toBeVisible();
  });
});

test('sends no requests to other origins', async ({ page, manager }) => {
  const origins = new Set<string>();
  page.on('request', (request) => origins.add(new URL(request.url()).origin));
  await openLive(page, '/stacks/new');
  await page.locator('.cm-content').waitFor();
  expect([...origins].filter((origin) => !origin.startsWith('data'))).toEqual([manager.url]);
});

test('the editor completes keys and fixes a misspelled key', async ({ page }) => {
  await openLive(page, '/stacks/new');
  await page.getByLabel('Stack name').fill('blog');
  await page.locator('.cm-content').click();
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText('services:\n  web:\n    image: nginx:alpine\n    replica: 2\n    ');
  await page.keyboard.type('stop_g');
  await page.locator('.cm-tooltip-autocomplete').getByText('stop_grace_period').click();
  await page.keyboard.type('10s');
  await expect(page.locator('.cm-content')).toContainText('stop_grace_period: 10s');
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText('services:\n  web:\n    image: nginx:alpine\n    comand: x');
  await expect(page.locator('.cm-lint-marker-error')).toHaveCount(1);
  await page.keyboard.press('Control+.');
  await expect(page.locator('.cm-content')).not.toContainText('comand: x');
});

test('the editor completes and explains a setting', async ({ page }) => {
  await openLive(page, '/stacks/new');
  const editor = page.locator('.cm-content');
  await editor.click();
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText('services:\n  web:\n    image: nginx:alpine\n    x-skep:\n      ');
  await page.keyboard.type('at-m');
  await page.locator('.cm-tooltip-autocomplete').getByText('at-most-once').click();
  await page.keyboard.insertText('true');
  await editor.getByText('at-most-once', { exact: true }).hover();
  await expect(page.locator('.cm-key-help')).toContainText('even if its node is down. Default: false.');
});

test('deploys a template after its required parameters are filled in', async ({ page, manager }) => {
  await openLive(page, '/stacks/new?way=template');
  await page.getByRole('link', { name: 'Gitea' }).click();
  const parameter = page.getByLabel('Public hostname or IP address');
  await expect(page.getByLabel('Domain (optional)')).toBeFocused();
  await expect(page.getByText('Fill in the required parameters.')).toBeVisible();
  await expect(page.getByText('Required.')).toBeHidden();
  await page.getByRole('button', { name: 'Deploy stack' }).click();
  await expect(page.getByText('Required.')).toBeVisible();
  await expect(parameter).toBeFocused();
  await parameter.fill('git.example.com');
  await expect(page.getByText('1 task starts')).toBeVisible();
  await page.getByRole('button', { name: 'Deploy stack' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'I’ve saved it' }).click();
  await expect(page).toHaveURL(/\/stack\?name=gitea/);
  expect(manager.world.service('gitea_gitea')).toBeDefined();
});
