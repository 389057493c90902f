import type { Page } from '@playwright/test';

import type { FakeManager } from '../fake-manager/server.ts';
import { axeViolations } from './axe.ts';
import { actionsOf, chooseAction, expect, openLive, signIn, test } from './fixture.ts';
import { bindAda, createProject, signInAsAda } from './project-setup.ts';

const SOURCE = `services:
  db:
    image: postgres:17
    ports: ['5432']
    volumes: ['data:/data']
volumes: { data: {} }
`;

/** Waits until no update or transfer prevents a move. */
async function untilMovable({ admin }: FakeManager): Promise<void> {
  const request = { params: { stack: 'staging--wiki' }, body: { to: 'default', dryRun: true } };
  await expect(async () => {
    expect((await admin.call('moveStack', request)).plan.volumes).toHaveLength(1);
  }).toPass({ timeout: 60_000 });
}

async function deployWiki(manager: FakeManager, source = SOURCE): Promise<void> {
  await manager.admin.call('deployStack', { params: { stack: 'staging--wiki' }, body: { source } });
  await untilMovable(manager);
}

async function setUp(manager: FakeManager): Promise<void> {
  await createProject(manager, 'staging');
  manager.volumes.addVolume('staging--wiki_data', 'worker-1');
  manager.volumes.isCopyPaused = true;
  await deployWiki(manager);
}

const MOVE = /^Move to another project/;

async function startMove(page: Page): Promise<void> {
  await chooseAction(page, MOVE);
  await expect(page.getByText('All services of the stack stop for a moment.')).toBeVisible();
  await page.getByRole('button', { name: 'Move stack' }).click();
}

test('plans, cancels and completes the move of a stack', async ({ page, context, manager, faults }) => {
  await signIn(context, manager);
  await setUp(manager);
  await openLive(page, '/stack?name=staging--wiki');
  await chooseAction(page, MOVE);
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('Rename staging--wiki_db to wiki_db');
  await expect(dialog).toContainText('Copy staging--wiki_data to wiki_data on worker-1');
  await expect(dialog).toContainText('can get another published port');
  expect(await axeViolations(page)).toEqual([]);

  await deployWiki(manager, SOURCE.replace(':17', ':18'));
  await dialog.getByRole('button', { name: 'Move stack' }).click();
  await expect(dialog).toContainText('has changed since the plan');
  await expect(dialog.locator('[aria-busy=true]')).toHaveCount(0);
  await dialog.getByRole('button', { name: 'Move stack' }).click();
  await expect(page.getByText('Move step 1 of 3')).toBeVisible();
  await expect(page.getByText('300 MiB')).toBeVisible();
  await expect(dialog).toHaveCount(0);
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Cancel move' }).click();
  await dialog.getByRole('button', { name: 'Cancel move' }).click();
  await expect(page.getByText('Move cancelled')).toBeVisible();

  await untilMovable(manager);
  await startMove(page);
  await expect(page.getByText('Move step 1 of 3')).toBeVisible();
  await page.reload();
  await expect(page.getByText('Move step 1 of 3')).toBeVisible();
  manager.volumes.isCopyPaused = false;
  await expect(page).toHaveURL('/stack?name=wiki&project=default');
  await expect(page.getByRole('heading', { name: 'wiki', level: 1, exact: true })).toBeVisible();

  await openLive(page, '/stack?name=staging--wiki');
  await expect(page.getByText('Stack staging--wiki was moved to project default')).toBeVisible();
  await page.getByRole('link', { name: 'Open stack' }).click();
  await expect(page).toHaveURL('/stack?name=wiki&project=default');
  expect(faults).toEqual([]);
});

test('shows why a stack cannot move, and why a move failed', async ({ page, context, manager, faults }) => {
  await signIn(context, manager);
  await setUp(manager);
  await createProject(manager, 'prod');
  await openLive(page, '/stack?name=staging--blog');
  await chooseAction(page, MOVE);
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Project', { exact: true }).selectOption('prod');
  await expect(dialog.getByRole('alert')).toContainText('remove it, or choose another project');
  await expect(dialog.getByRole('button', { name: 'Move stack' })).toHaveAttribute('aria-disabled', 'true');
  await dialog.getByRole('button', { name: 'Cancel' }).click();

  await openLive(page, '/stack?name=staging--wiki');
  await startMove(page);
  await expect(page.getByText('Move step 1 of 3')).toBeVisible();
  manager.volumes.failTransfers('no space left on worker-1');
  await expect(page.getByText('Move failed')).toBeVisible();
  await page.reload();
  await expect(page.getByText('no space left on worker-1')).toBeVisible();
  await expect(page.getByText('The stack is unchanged, and stays')).toBeVisible();
  expect(faults).toEqual([]);
});

test('offers the move only to a cluster administrator with another project', async ({
  page,
  context,
  manager,
}) => {
  await signIn(context, manager);
  await openLive(page, '/stack?name=shop');
  await actionsOf(page).click();
  await expect(page.getByRole('menuitem', { name: 'Stop' })).toBeVisible();
  await expect(page.getByRole('menuitem', { name: MOVE })).toHaveCount(0);
  await createProject(manager, 'staging');
  await expect(page.getByRole('menuitem', { name: MOVE })).toBeVisible();

  await page.goto('about:blank');
  await context.clearCookies();
  await signInAsAda(page, manager, 'viewer');
  await bindAda(manager, 'staging', 'admin');
  await openLive(page, '/stack?name=staging--blog');
  await actionsOf(page).click();
  await expect(page.getByRole('menuitem', { name: 'Stop' })).toBeVisible();
  await expect(page.getByRole('menuitem', { name: MOVE })).toHaveCount(0);
});
