import type { Page } from '@playwright/test';

import { GitServer } from '@skep/controlplane/testing';

import type { FakeManager } from '../fake-manager/server.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { signInAsAda } from './project-setup.ts';
import { confirmReview, deployStaged, stagedBar } from './staged.ts';

test.use({ scenario: 'empty' });
test.beforeEach(({ context, manager }) => signIn(context, manager));

const SOURCE = `# The shop
services:
  web:
    image: nginx:1.30
    environment:
      MODE: blue # or green
      API_TOKEN: \${TOKEN:-none}
  worker:
    image: nginx:1.30
    environment: [QUEUE=mail]
`;

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const valueOf = (page: Page, name: string) =>
  page.getByRole('textbox', { name: `Value of ${name}`, exact: true });
const openTab = (page: Page, name: string) =>
  page.getByRole('main').getByRole('link', { name, exact: true }).click();
const containerOf = ({ world }: FakeManager, name: string) => world.service(name)?.spec.task.container;
const params = { stack: 'shop' };

async function createWeb({ admin }: FakeManager): Promise<void> {
  const { item } = await admin.call('createSecret', { body: { name: 'key', data: base64('old') } });
  const secrets = [
    { secretId: item.id, secretName: 'key', file: { name: 'key', uid: '0', gid: '0', mode: 0o400 } },
  ];
  const mounts = [{ type: 'volume', source: 'data', target: '/data' } as const];
  const container = {
    image: 'nginx:1.30',
    env: ['MODE=blue', 'OLD=1', 'DB_PASSWORD=hunter2'],
    secrets,
    mounts,
  };
  await admin.call('createService', {
    body: { name: 'web', task: { container }, mode: { type: 'replicated', replicas: 1 } },
  });
}

async function paste(page: Page, text: string): Promise<void> {
  await page.getByLabel('Name of variable 1').evaluate((input, data) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', data);
    input.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
  }, text);
}

/** Returns all drafts in the browser's storage as JSON. */
function storedDrafts(page: Page): Promise<string> {
  return page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => request.addEventListener('success', () => resolve(request.result)));
    const values: unknown[] = [Object.entries(localStorage), Object.entries(sessionStorage)];
    for (const { name = '' } of await indexedDB.databases()) {
      const database = await result(indexedDB.open(name));
      for (const store of database.objectStoreNames) {
        values.push(await result(database.transaction(store).objectStore(store).getAll()));
      }
      database.close();
    }
    return JSON.stringify(values);
  });
}

test('collects the changes of several tabs, keeps them over a reload, and deploys them once', async ({
  page,
  manager,
  faults,
}) => {
  await createWeb(manager);
  await openLive(page, '/service?name=web&tab=variables');
  await expect(valueOf(page, 'DB_PASSWORD')).toHaveCSS('-webkit-text-security', 'disc');
  await page.getByRole('button', { name: 'Remove variable MODE' }).click();
  await page.getByRole('button', { name: 'Revert MODE' }).click();
  await expect(stagedBar(page)).toBeHidden();
  await page.getByRole('button', { name: 'Remove variable OLD' }).click();
  await paste(page, '# comment\r\nexport MODE=green\r\nnot a variable\r\nPEM="a\r\nb"\r\n');
  await expect(page.getByLabel('Name of variable 3')).toHaveAccessibleDescription(
    /^Line 3 is not NAME=value/,
  );
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Remove variable not a variable' }).click();
  const chooser = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: 'Import .env file' }).click();
  await (
    await chooser
  ).setFiles({
    name: '.env',
    mimeType: 'text/plain',
    buffer: Buffer.from('\uFEFFCITY=Orléans\r\n', 'utf16le'),
  });
  await expect(valueOf(page, 'CITY')).toHaveValue('Orléans');
  await openTab(page, 'Domains');
  await page.getByLabel('Domains of route 1').fill('web.test');
  await openTab(page, 'Scaling');
  await page.getByRole('textbox', { name: 'Replicas', exact: true }).fill('3');
  await expect.poll(() => storedDrafts(page)).toContain('"replicas":3');
  await openLive(page, '/service?name=web&tab=backups');
  await expect(stagedBar(page)).toContainText('6 changes');
  await expect(page.getByRole('button', { name: 'Back up now' })).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);

  await page.getByRole('button', { name: 'Review and deploy' }).click();
  await expect(page.getByRole('dialog')).toContainText('green');
  expect(await axeViolations(page)).toEqual([]);
  await confirmReview(page);
  expect(containerOf(manager, 'web')?.env).toEqual([
    'MODE=green',
    'DB_PASSWORD=hunter2',
    'PEM=a\nb',
    'CITY=Orléans',
  ]);
  expect(manager.world.service('web')).toMatchObject({
    spec: { labels: { 'skep.domain': 'web.test' }, mode: { replicas: 3 } },
    previousSpec: {
      mode: { replicas: 1 },
      task: { container: { env: ['MODE=blue', 'OLD=1', 'DB_PASSWORD=hunter2'] } },
    },
  });
  expect(faults).toEqual([]);
});

test('deploys a new value of a secret, and never stores it in the browser', async ({
  page,
  manager,
  faults,
}) => {
  await createWeb(manager);
  const [before] = containerOf(manager, 'web')?.secrets ?? [];
  await openLive(page, '/service?name=web&tab=variables');
  await page.getByRole('button', { name: 'New value (key)' }).click();
  await valueOf(page, 'key').fill('s3cr3t');
  await valueOf(page, 'MODE').fill('green');
  await expect.poll(() => storedDrafts(page)).toContain('green');
  expect(await storedDrafts(page)).not.toContain('s3cr3t');
  page.once('dialog', (dialog) => void dialog.accept());
  await page.reload();
  await expect(page.getByText('Enter the new value of key.')).toBeVisible();
  await valueOf(page, 'key').fill('s3cr3t');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('dialog')).toContainText(/Replace\s*secret\s*key/);
  await expect(page.getByRole('dialog')).not.toContainText('s3cr3t');
  await confirmReview(page);
  const { id } = await manager.admin.call('getSecret', { params: { secret: 'key' } });
  expect(id).not.toBe(before?.secretId);
  expect(containerOf(manager, 'web')?.secrets).toEqual([{ ...before, secretId: id }]);
  expect(containerOf(manager, 'web')?.env).toContain('MODE=green');
  expect(faults).toEqual([]);
});

test('keeps a concurrent change, and reports one of the same variable', async ({ page, manager, faults }) => {
  await createWeb(manager);
  const setEnv = (env: string[]) =>
    manager.admin.call('patchService', {
      params: { service: 'web' },
      body: { task: { container: { env } } },
    });
  await openLive(page, '/service?name=web&tab=variables');
  await valueOf(page, 'MODE').fill('green');
  await setEnv(['MODE=blue', 'OLD=2']);
  await expect(valueOf(page, 'OLD')).toHaveValue('2');
  await expect(stagedBar(page)).toContainText('1 change');
  await setEnv(['MODE=red', 'OLD=2']);
  await expect(page.getByRole('button', { name: 'Review and deploy' })).toBeDisabled();
  await page.getByRole('button', { name: 'Merge their changes' }).click();
  await expect(page.getByRole('radio', { name: /Theirs.*MODE=red/ })).not.toBeChecked();
  await deployStaged(page);
  expect(containerOf(manager, 'web')?.env).toEqual(['MODE=green', 'OLD=2']);
  expect(faults).toEqual([]);
});

test('writes the changes of a stack into its Compose file, as one revision without drift', async ({
  page,
  manager,
  faults,
}) => {
  const source = `${SOURCE}    secrets: [key]\nsecrets:\n  key:\n    content: old\n`;
  await manager.admin.call('deployStack', { params, body: { source, variables: { TOKEN: 'a' } } });
  await manager.admin.call('patchService', {
    params: { service: 'shop_web' },
    body: { labels: { by: 'hand' } },
  });
  const [before] = containerOf(manager, 'shop_worker')?.secrets ?? [];
  await openLive(page, '/service?name=shop_web&tab=variables');
  await valueOf(page, 'MODE').fill('a$b');
  await valueOf(page, 'API_TOKEN').fill('t0ken');
  await expect.poll(() => storedDrafts(page)).toContain('t0ken');
  await openLive(page, '/stack?name=shop&tab=variables');
  await page.getByRole('button', { name: 'New value (shop_key)' }).click();
  await valueOf(page, 'shop_key').fill('s3cr3t');
  await openTab(page, 'Scaling');
  await page
    .getByRole('group', { name: 'shop_worker' })
    .getByRole('textbox', { name: 'Replicas', exact: true })
    .fill('2');
  await expect(stagedBar(page)).toContainText('4 changes shop_web, shop_worker');
  await page.getByRole('button', { name: 'Review and deploy' }).click();
  await expect(page.getByRole('dialog')).toContainText('also reverts manual changes to shop_web');
  await expect(page.getByRole('dialog')).toContainText(/Replace\s*secret\s*shop_key/);
  await expect(page.getByRole('dialog')).not.toContainText('s3cr3t');
  expect(await axeViolations(page)).toEqual([]);
  await confirmReview(page);

  expect(await manager.admin.call('getStackSource', { params })).toMatchObject({
    revision: 2,
    variables: { TOKEN: 't0ken' },
    source: source
      .replace('blue #', () => '"a$$b" #')
      .replace('[key]\n', '[key]\n    deploy:\n      replicas: 2\n')
      .replace('old', '<unchanged>'),
  });
  expect(containerOf(manager, 'shop_web')?.env).toEqual(
    expect.arrayContaining(['MODE=a$b', 'API_TOKEN=t0ken']),
  );
  expect(containerOf(manager, 'shop_worker')?.secrets?.[0]?.secretId).not.toBe(before?.secretId);
  const { actions } = await manager.admin.call('planStack', { params, body: { revision: 2, reset: true } });
  expect(actions.filter(({ op }) => op !== 'keep')).toEqual([]);
  expect(faults).toEqual([]);
});

test('the plan of a new secret value has the restarts of every service that uses it', async ({
  page,
  manager,
}) => {
  const users = SOURCE.replaceAll('    image:', '    secrets: [key]\n    image:');
  const source = `${users}  cache:\n    image: redis\nsecrets:\n  key:\n    content: old\n`;
  await manager.admin.call('deployStack', { params, body: { source } });
  manager.world.pass(60_000);
  await openLive(page, '/service?name=shop_web&tab=variables');
  await page.getByRole('button', { name: 'New value (shop_key)' }).click();
  await valueOf(page, 'shop_key').fill('s3cr3t');
  await page.getByRole('button', { name: 'Review and deploy' }).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('2 tasks restart');
  await expect(dialog).toContainText(/Update\s*service\s*shop_worker/);
  await expect(dialog).not.toContainText(/Update\s*service\s*shop_cache/);
});

test('rotates an external secret of a stack together with a change of the file', async ({
  page,
  manager,
}) => {
  await manager.admin.call('createSecret', { body: { name: 'key', data: base64('old') } });
  const source = `${SOURCE}    secrets: [key]\nsecrets:\n  key:\n    external: true\n`;
  await manager.admin.call('deployStack', { params, body: { source } });
  await openLive(page, '/stack?name=shop&tab=variables');
  await page.getByRole('button', { name: 'New value (key)' }).click();
  await valueOf(page, 'key').fill('s3cr3t');
  await page.getByRole('group', { name: 'shop_web' }).getByLabel('Add to Secrets').selectOption('key');
  await deployStaged(page);
  const { id } = await manager.admin.call('getSecret', { params: { secret: 'key' } });
  for (const name of ['shop_web', 'shop_worker']) {
    expect(containerOf(manager, name)?.secrets).toMatchObject([{ secretId: id }]);
  }
});

for (const required of [true, false]) {
  test(`updates the service directly if the stack has an env_file (required: ${String(required)})`, async ({
    page,
    manager,
  }) => {
    const source = `${SOURCE}    env_file: [{path: app.env, required: ${String(required)}}]\n`;
    await manager.admin.call('deployStack', {
      params,
      body: { source, files: { 'app.env': base64('FROM_FILE=1') } },
    });
    await openLive(page, '/stack?name=shop&tab=variables');
    await valueOf(page, 'MODE').fill('green');
    await page.keyboard.press('Enter');
    await expect(page.getByRole('dialog')).toContainText('needs files that the cluster does not store');
    await confirmReview(page);
    expect(containerOf(manager, 'shop_web')?.env).toContain('MODE=green');
    expect(containerOf(manager, 'shop_worker')?.env).toContain('FROM_FILE=1');
  });
}

test('shows the lines to commit for a Git stack, and unstages them after the sync', async ({
  page,
  manager,
  faults,
}) => {
  const server = await new GitServer().start();
  try {
    const override = 'services:\n  worker:\n    environment:\n      QUEUE: sms\n';
    const files = { 'compose.yaml': SOURCE, 'prod.yaml': override };
    server.commit(files);
    await manager.admin.call('deployStackGit', {
      params,
      body: { address: server.address(), ref: 'main', paths: Object.keys(files) },
    });
    await openLive(page, '/stack?name=shop&tab=variables');
    await valueOf(page, 'QUEUE').fill('push');
    await page.getByRole('button', { name: 'Show lines to commit' }).click();
    const dialog = page.getByRole('dialog');
    await expect(dialog.getByRole('definition')).toHaveText([server.address(), 'main']);
    await expect(dialog.getByRole('group', { name: 'prod.yaml' })).toContainText('QUEUE: push');
    await expect(dialog.getByRole('group', { name: 'compose.yaml' })).toBeHidden();
    await expect(dialog.getByRole('button', { name: 'Copy the changes to prod.yaml' })).toBeVisible();
    await expect(dialog.getByRole('button', { name: /Deploy/ })).toBeHidden();
    expect(await axeViolations(page)).toEqual([]);
    await page.keyboard.press('Escape');

    for (const queue of ['push', 'later']) {
      server.commit({ ...files, 'prod.yaml': override.replace('sms', queue) });
      await manager.admin.call('syncStackGit', { params });
      await expect(valueOf(page, 'QUEUE')).toHaveValue(queue);
      await expect(stagedBar(page)).toBeHidden();
    }
    expect(faults).toEqual([]);
  } finally {
    server.stop();
  }
});

test('plans and deploys only the new secret value of a Git stack', async ({ page, manager }) => {
  const server = await new GitServer().start();
  try {
    await manager.admin.call('createSecret', { body: { name: 'key', data: base64('old') } });
    server.commit({ 'compose.yaml': `${SOURCE}    secrets: [key]\nsecrets:\n  key:\n    external: true\n` });
    await manager.admin.call('deployStackGit', { params, body: { address: server.address(), ref: 'main' } });
    await openLive(page, '/stack?name=shop&tab=variables');
    await valueOf(page, 'MODE').fill('green');
    await page.getByRole('button', { name: 'New value (key)' }).click();
    await valueOf(page, 'key').fill('s3cr3t');
    await page.getByRole('button', { name: 'Show lines to commit' }).click();
    const dialog = page.getByRole('dialog');
    await expect(dialog).toContainText(/Replace\s*secret\s*key/);
    await expect(dialog.getByRole('group', { name: 'compose.yaml' })).toContainText('MODE: green');
    await expect(dialog).not.toContainText('shop_web');
    await dialog.getByRole('button', { name: 'Deploy only the secret values' }).click();
    await expect(stagedBar(page)).toContainText('1 change');
    const { id } = await manager.admin.call('getSecret', { params: { secret: 'key' } });
    expect(containerOf(manager, 'shop_worker')?.secrets).toMatchObject([{ secretId: id }]);
    expect(containerOf(manager, 'shop_web')?.env).toContain('MODE=blue');
  } finally {
    server.stop();
  }
});

test('discards the staged changes after a confirmation', async ({ page, manager }) => {
  await createWeb(manager);
  await openLive(page, '/service?name=web&tab=variables');
  await valueOf(page, 'MODE').fill('green');
  await page.getByRole('button', { name: 'Discard' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Discard' }).click();
  await expect(valueOf(page, 'MODE')).toHaveValue('blue');
});

test('a viewer gets the reason, no values and no editable field', async ({ page, context, manager }) => {
  await createWeb(manager);
  await manager.admin.call('patchCluster', { body: { maskSensitiveValues: true } });
  await context.clearCookies();
  await signInAsAda(page, manager, 'viewer');
  await openLive(page, '/service?name=web&tab=variables');
  await expect(page.getByText('DB_PASSWORD')).toBeVisible();
  await expect(page.getByRole('main')).toContainText('service.write');
  await expect(page.getByRole('main')).not.toContainText(/blue|skep:masked/);
  expect(await axeViolations(page)).toEqual([]);
  await openTab(page, 'Scaling');
  await expect(page.getByRole('textbox', { name: 'Replicas', exact: true })).toBeDisabled();
});
