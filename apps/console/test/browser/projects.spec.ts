import { readFile } from 'node:fs/promises';

import type { Locator, Page } from '@playwright/test';

import { GitServer } from '@skep/controlplane/testing';

import { PASSWORD } from '../fake-manager/password.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { bindAda, createProject, signInAsAda } from './project-setup.ts';

const switcher = (page: Page) => page.getByRole('button', { name: /^Project: / });
const link = (page: Page, name: string) => page.getByRole('main').getByRole('link', { name, exact: true });

async function switchTo(page: Page, name: string): Promise<void> {
  await switcher(page).click();
  await page.getByRole('menuitem', { name, exact: true }).click();
  await expect(switcher(page)).toHaveText(name);
}

test('the selected project decides lists, links and drafts', async ({ page, context, manager, faults }) => {
  await signIn(context, manager);
  await openLive(page, '/services');
  await expect(switcher(page)).toHaveCount(0);
  await expect(page).toHaveURL('/services');

  await createProject(manager, 'staging');
  await expect(switcher(page)).toHaveText('default');
  await expect(link(page, 'staging--blog_web')).toHaveCount(0);
  await switchTo(page, 'staging');
  await expect(page).toHaveURL('/services?project=staging');
  await expect(link(page, 'staging--blog_web')).toBeVisible();
  await expect(link(page, 'shop_web')).toHaveCount(0);
  expect(await axeViolations(page)).toEqual([]);

  await openLive(page, '/deploy');
  await expect(page).toHaveURL('/deploy?project=staging');
  const image = page.getByLabel('Image', { exact: true });
  await image.fill('nginx:1.27');
  await page.getByLabel('Name', { exact: true }).fill('api');
  await switchTo(page, 'default');
  await expect(image).toHaveValue('');
  await page.goBack();
  await expect(image).toHaveValue('nginx:1.27');
  await page.getByRole('button', { name: 'Create and start 1 task' }).click();
  await expect(page.locator('main a[href*="name=staging--api"]').first()).toBeVisible();

  await openLive(page, '/map?view=table');
  await expect(switcher(page)).toHaveText('staging');
  await expect(page.getByRole('main').getByText('shop_web').first()).toBeVisible();

  await openLive(page, '/services?project=*');
  await expect(link(page, 'shop_web')).toBeVisible();
  await link(page, 'staging--blog_web').click();
  await expect(page).toHaveURL('/service?name=staging--blog_web&project=staging');
  await page.getByRole('main').getByRole('link', { name: 'Logs', exact: true }).click();
  await expect(page.getByRole('log')).toContainText('GET /health');
  await openLive(page, '/deploy?project=*');
  await expect(page.getByText('Select a project to make changes')).toBeVisible();

  await page.keyboard.press('Control+k');
  await page.getByRole('dialog').getByRole('combobox').fill('switch to project staging');
  await page.getByRole('option', { name: /Switch to project staging/ }).click();
  await expect(page).toHaveURL('/deploy?project=staging');
  expect(faults).toEqual([]);
});

test('a member gains and loses a role', async ({ page, context, browser, manager, faults }) => {
  await signIn(context, manager);
  await createProject(manager, 'staging');
  const body = { name: 'ada', role: 'none' as const, groups: ['web team'], password: PASSWORD };
  await manager.admin.call('createUser', { body });
  const memberContext = await browser.newContext({ baseURL: manager.url, locale: 'en-GB' });
  const member = await memberContext.newPage();
  await member.goto('/services');
  await member.getByLabel('Username').fill('ada');
  await member.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await member.getByRole('button', { name: 'Sign in', exact: true }).click();
  await expect(member.getByRole('heading', { name: 'You have no role in any project' })).toBeVisible();

  await openLive(page, '/projects');
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Create role' }).click();
  await dialog.getByLabel('Name').fill('support');
  await dialog.getByLabel('View logs').check();
  expect(await axeViolations(page)).toEqual([]);
  await dialog.getByRole('button', { name: 'Save' }).click();
  await link(page, 'staging').click();
  await page.getByRole('button', { name: 'Add binding' }).click();
  await dialog.getByLabel('Type').selectOption('group');
  await dialog.getByLabel('Name').fill('web team');
  await dialog.getByLabel('Role', { exact: true }).selectOption('support');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await expect(page.getByRole('list', { name: 'Role bindings' })).toContainText('Group · support');
  await page.getByRole('button', { name: 'Share object' }).click();
  await dialog.getByLabel('Name').fill('blog_default');
  await dialog.getByLabel('Projects', { exact: true }).fill('default');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await expect(page.getByRole('list', { name: 'Shared objects' })).toContainText('staging--blog_default');
  expect(await axeViolations(page)).toEqual([]);

  await expect(link(member, 'staging--blog_web')).toBeVisible();
  await expect(link(member, 'shop_web')).toHaveCount(0);
  await openLive(member, '/deploy');
  await expect(member.getByText('Requires the permission service.write')).toBeVisible();
  await openLive(member, '/nodes');
  await expect(member.getByText('Nodes can also run those of other projects')).toBeVisible();
  await openLive(member, '/services?project=default');
  await expect(member.getByRole('heading', { name: 'Project default is not available' })).toBeVisible();
  await member.getByRole('button', { name: 'Switch to project staging' }).click();
  await expect(link(member, 'staging--blog_web')).toBeVisible();

  await page.getByRole('button', { name: 'Remove the role of web team' }).click();
  await dialog.getByRole('button', { name: 'Remove' }).click();
  await expect(member.getByRole('heading', { name: 'You have no role in any project' })).toBeVisible();
  await expect(member.getByRole('status').filter({ hasText: /^Live$/ })).toBeVisible();
  await memberContext.close();
  expect(faults).toEqual([]);
});

test('creates a project and a token for one stack, and removes both', async ({
  page,
  context,
  manager,
  faults,
}) => {
  await signIn(context, manager);
  await openLive(page, '/projects');
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Create project' }).click();
  await dialog.getByLabel('Name').fill('prod');
  await dialog.getByRole('button', { name: 'Create' }).click();
  await expect(link(page, 'prod')).toBeVisible();

  await openLive(page, '/access/tokens?project=prod');
  await page.getByRole('button', { name: 'Create token' }).click();
  await dialog.getByLabel('Name').fill('ci');
  await dialog.getByLabel('Stack').fill('blog');
  await dialog.getByRole('button', { name: 'Create' }).click();
  await dialog.getByRole('button', { name: 'I’ve saved it' }).click();
  await expect(page.getByRole('row', { name: /ci.*deployer.*prod \/ blog/ })).toBeVisible();

  await openLive(page, '/project?name=prod');
  await page.getByRole('button', { name: 'Actions', exact: true }).click();
  await page.getByRole('menuitem', { name: 'Remove' }).click();
  await dialog.getByRole('button', { name: 'Remove' }).click();
  await expect(page).toHaveURL(/\/projects(\?project=default)?$/);
  await expect(switcher(page)).toHaveCount(0);
  await openLive(page, '/services?project=prod');
  await expect(page.getByRole('heading', { name: 'Project prod is not available' })).toBeVisible();
  expect(faults).toEqual([]);
});

test('a viewer of the default project learns that nodes run hidden tasks', async ({
  page,
  manager,
  faults,
}) => {
  await signInAsAda(page, manager, 'viewer');
  await manager.admin.call('patchNode', { params: { node: 'worker-1' }, body: { availability: 'drain' } });
  await openLive(page, '/node?name=worker-1');
  const header = page.locator('main header').first();
  const warning = page.getByText('Nodes can also run those of other projects');
  await expect(header).toContainText('Drained');
  await expect(warning).toHaveCount(0);

  await createProject(manager, 'staging');
  await expect(warning).toBeVisible();
  await expect(header).not.toContainText('Drained');
  expect(faults).toEqual([]);
});

test('a drain from the palette shows its impact on every project', async ({
  page,
  context,
  manager,
  faults,
}) => {
  await signIn(context, manager);
  await createProject(manager, 'staging');
  manager.volumes.addDatabase('staging--db', 'worker-1');
  await openLive(page, '/services?project=default');
  await page.keyboard.press('Control+k');
  await page.getByRole('dialog').getByRole('combobox').fill('drain worker-1');
  await page.getByRole('option', { name: /Drain worker-1/ }).click();
  const dialog = page.getByRole('dialog', { name: 'Drain worker-1' });
  await expect(dialog.getByText('staging--db', { exact: true })).toBeVisible();
  await expect(dialog.getByText('Nodes can also run')).toHaveCount(0);
  await dialog.getByRole('button', { name: 'Cancel' }).click();
  await expect(page).toHaveURL(/\/node\?name=worker-1&id=\w+&project=default$/);
  expect(faults).toEqual([]);
});

test('the access check covers the roles in projects', async ({ page, context, manager, faults }) => {
  await createProject(manager, 'staging');
  await signInAsAda(page, manager, 'none');
  await bindAda(manager, 'staging', 'deployer');
  await openLive(page, '/access/roles');
  await expect(page.getByText('Allowed: ada has this permission in project staging.')).toBeVisible();

  await page.goto('about:blank');
  await context.clearCookies();
  await signIn(context, manager);
  await openLive(page, '/access/roles?project=default');
  await page.getByLabel('User', { exact: true }).selectOption({ label: 'ada' });
  await expect(page.getByText('ada has no role with this permission in project default.')).toBeVisible();
  await page.getByRole('main').getByLabel('Project', { exact: true }).selectOption('staging');
  await expect(page.getByText('Allowed: ada has the role deployer in project staging.')).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  expect(faults).toEqual([]);
});

test('a member opens shells and downloads files', async ({ page, manager, faults }) => {
  await createProject(manager, 'staging');
  await createProject(manager, 'prod');
  manager.volumes.addDatabase('staging--db', 'worker-1');
  await signInAsAda(page, manager, 'none');
  await bindAda(manager, 'staging', 'admin');
  await bindAda(manager, 'prod', 'viewer');
  const download = async (control: Locator) => {
    const [file] = await Promise.all([page.waitForEvent('download'), control.click()]);
    return readFile(await file.path(), 'utf8');
  };
  const dock = page.getByRole('region', { name: 'Dock' });
  const screen = page.locator('[data-terminal] .xterm-rows').filter({ visible: true });

  await openLive(page, '/volume?name=staging--db_data&node=worker-1');
  expect(await download(page.getByRole('link', { name: 'notes.txt' }))).toBe('kept');
  const task = manager.world.view.list('task').find(({ serviceName }) => serviceName === 'staging--db');
  await openLive(page, `/task?id=${task?.id ?? ''}&tab=access`);
  await page.getByLabel(/^Path/).fill('/notes.txt');
  expect(await download(page.getByRole('button', { name: 'Download', exact: true }))).toBe('kept');
  await openLive(page, '/logs?services=staging--blog_web');
  await expect(page.getByRole('log')).toContainText('GET /health');
  expect(await download(page.getByRole('button', { name: 'Download visible lines' }))).toContain(
    'GET /health',
  );

  await openLive(page, '/service?name=staging--blog_web&tab=tasks');
  await page.locator('tr[data-row]').first().focus();
  await page.keyboard.press('x');
  await expect(dock.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  await page.keyboard.type('first\n');
  await expect(screen).toContainText('sh: first: not found');
  // The shell stays in its project, also after a reconnect.
  await switchTo(page, 'prod');
  await page.reload();
  await expect(dock.getByRole('status').filter({ hasText: 'Connected on' })).toBeVisible();
  await dock.locator('.xterm-screen').click();
  await page.keyboard.type('second\n');
  await expect(screen).toContainText('sh: second: not found');
  expect(faults).toEqual([]);
});

test('a member deploys stacks from Git, and the page of each opens', async ({ page, manager, faults }) => {
  const server = await new GitServer().start();
  try {
    server.commit({ 'compose.yaml': 'services:\n  web:\n    image: nginx:1.27\n' });
    await signInAsAda(page, manager, 'none');
    for (const project of ['staging', 'prod']) {
      await createProject(manager, project);
      await bindAda(manager, project, 'deployer');
    }
    for (const [name, stack] of [
      ['wiki', 'staging--wiki'],
      ['prod--wiki', 'prod--wiki'],
    ] as const) {
      await openLive(page, '/stacks/new?way=git&project=staging');
      await page.getByLabel('Stack name').fill(name);
      await page.getByLabel('Repository URL').fill(server.address());
      await page.getByRole('button', { name: 'Show plan' }).click();
      await expect(page.getByText(`${stack}_web`).first()).toBeVisible();
      await page.getByRole('button', { name: 'Deploy and auto-sync' }).click();
      await expect(page.getByRole('heading', { name: stack, level: 1 })).toBeVisible();
      await link(page, 'Source').click();
      await expect(page.getByText('Change the shop').first()).toBeVisible();
    }
    expect(faults).toEqual([]);
  } finally {
    server.stop();
  }
});
