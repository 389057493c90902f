import type { Page } from '@playwright/test';

import { SESSION_LEVEL_LABEL, levelOf } from '@skep/model';

import { PASSWORD } from '../fake-manager/password.ts';
import type { FakeManager } from '../fake-manager/server.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

async function createProject({ admin, world }: FakeManager, name: string): Promise<void> {
  // Only nodes that can isolate a project run its tasks.
  world.changeInBatches((tx) => {
    for (const { id, description } of tx.list('node')) {
      if (description !== undefined) {
        const labels = { ...description.engine.labels, [SESSION_LEVEL_LABEL]: String(levelOf('isolation')) };
        tx.patch('node', id, { description: { ...description, engine: { ...description.engine, labels } } });
      }
    }
  });
  await admin.call('createProject', { body: { name } });
  const source = 'services:\n  web:\n    image: nginx:1.27\n';
  await admin.call('deployStack', { params: { stack: `${name}--blog` }, body: { source } });
}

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
  await page.getByRole('button', { name: 'Remove', exact: true }).click();
  await dialog.getByRole('button', { name: 'Remove' }).click();
  await expect(page).toHaveURL(/\/projects(\?project=default)?$/);
  await expect(switcher(page)).toHaveCount(0);
  await openLive(page, '/services?project=prod');
  await expect(page.getByRole('heading', { name: 'Project prod is not available' })).toBeVisible();
  expect(faults).toEqual([]);
});
