import type { Page } from '@playwright/test';

import type { PreviewView, PreviewsView } from '@skep/contract';

import { GitServer } from '@skep/controlplane/testing';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { createProject } from './project-setup.ts';

test.use({ scenario: 'empty' });

const SETTINGS = {
  domain: 'preview.example.com',
  project: 'previews',
  pullRequests: true,
  branches: [],
  maxCount: 10,
  expireAfterMs: 604_800_000,
  sleepAfterMs: 900_000,
  variableNames: [],
  forge: { kind: 'gitea', apiUrl: 'https://git.example.com/api/v1', path: 'team/shop' },
  owner: 'user:admin',
} satisfies PreviewsView['settings'];

const COMMIT = '4f2a9c1e8b7d60531a2b3c4d5e6f708192a3b4c5';

function aPreview(number: number, title: string, fields: Partial<PreviewView>): PreviewView {
  const url = `https://git.example.com/team/shop/pulls/${String(number)}`;
  const pullRequest = { number, title, author: 'ada', url, isFork: false };
  const name = `previews--shop-pr-${String(number)}`;
  return { name, branch: 'feature/cart', commit: COMMIT, pullRequest, state: 'live', ...fields };
}

const FORK = aPreview(14, '', {
  state: 'awaitingApproval',
  pullRequest: { number: 14, title: 'Fix <b>bold</b> text', author: 'sam', url: 'data:,14', isFork: true },
});

const OTHERS = [
  aPreview(13, 'Move the search index', {
    state: 'failed',
    error: 'service search: host paths are rejected',
  }),
  aPreview(12, 'Add a cart', {
    deployedCommit: COMMIT,
    url: 'https://shop-pr-12.preview.example.com',
    expiresAtMs: Date.now() + 86_400_000,
  }),
  { name: 'previews--shop-next', branch: 'next', commit: COMMIT, state: 'live', isSleeping: true } as const,
];

/** Serves a Git stack and its previews, because the fake manager has no Git server. Returns the changes that it gets. */
async function stubPreviews(page: Page, view: () => PreviewsView): Promise<unknown[]> {
  const changes: unknown[] = [];
  const git = {
    address: 'https://git.example.com/team/shop.git',
    paths: ['compose.yaml'],
    variables: [],
    commit: { id: COMMIT, subject: 'Add the shop' },
    setBy: 'user:admin',
    setAtMs: Date.now(),
    deployedAtMs: Date.now(),
  };
  await page.route(/\/stacks\/shop\/git/, (route) => route.fulfill({ json: { git } }));
  await page.route(/\/stacks\/shop\/previews/, (route) => {
    const request = route.request();
    if (request.method() === 'GET') {
      return route.fulfill({ json: view() });
    }
    const path = new URL(request.url()).pathname.replace('/api/v1/stacks/shop/', '');
    changes.push([request.method(), path, request.postDataJSON()]);
    return route.fulfill({ json: { rev: 1 } });
  });
  return changes;
}

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
  const source = 'services:\n  web:\n    image: nginx:1.30\n';
  await manager.admin.call('deployStack', { params: { stack: 'shop' }, body: { source } });
});

test('turns previews on and off', async ({ page, faults }) => {
  const changes: unknown[] = await stubPreviews(page, () => ({
    settings: changes.length === 1 ? SETTINGS : null,
    items: [],
  }));
  await openLive(page, '/stack?name=shop&tab=git');
  await expect(page.getByText('A preview deploys a pull request')).toBeVisible();
  await page.getByRole('button', { name: 'Enable previews…' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Domain').fill('preview.example.com');
  await dialog.getByLabel('API token').fill('token');
  await dialog.getByText('Advanced settings').click();
  await dialog.getByLabel('Maximum previews').fill('500');
  await expect(dialog.getByLabel('Maximum previews')).toHaveAccessibleDescription(/from 1 to 100/);
  expect(await axeViolations(page)).toEqual([]);
  await dialog.getByLabel('Maximum previews').fill('5');
  await page.keyboard.press('Enter');
  await expect(page.getByText('No previews yet')).toBeVisible();
  await page.getByRole('button', { name: 'Disable previews…' }).click();
  await dialog.getByRole('button', { name: 'Disable' }).click();
  await expect(page.getByRole('button', { name: 'Enable previews…' })).toBeVisible();
  expect(changes).toEqual([
    ['PATCH', 'previews', { domain: 'preview.example.com', token: 'token', maxCount: 5 }],
    ['DELETE', 'previews', null],
  ]);
  expect(faults).toEqual([]);
});

test('lists previews, and approves only the commit that it has shown', async ({ page, manager, faults }) => {
  await createProject(manager, 'previews');
  let fork = FORK;
  const changes = await stubPreviews(page, () => ({
    settings: SETTINGS,
    items: [fork, ...OTHERS],
    checkedAtMs: Date.now(),
  }));
  await openLive(page, '/stack?name=shop&tab=git');
  const rows = page.getByRole('list', { name: 'Previews' }).getByRole('listitem');
  await expect(rows.first()).toContainText('Fix <b>bold</b> text');
  await expect(rows.first().getByRole('link')).toHaveCount(0);
  await expect(rows.nth(2).getByRole('link')).toHaveText([/#12/, /shop-pr-12\.preview/, /^Stack/]);
  expect(await axeViolations(page)).toEqual([]);

  await page.getByRole('button', { name: 'Approve…' }).click();
  const dialog = page.getByRole('dialog');
  fork = { ...FORK, commit: 'b'.repeat(40) };
  await expect(page.locator('li', { hasText: 'bbbbbbb' })).toHaveCount(1);
  await expect(dialog).toContainText(new RegExp(`comes from a fork.*${COMMIT}`));
  expect(await axeViolations(page)).toEqual([]);
  await dialog.getByRole('button', { name: 'Approve' }).click();
  await rows.nth(1).getByRole('button', { name: 'Redeploy' }).click();
  await rows
    .nth(2)
    .getByRole('button', { name: /^Remove/ })
    .click();
  await dialog.getByRole('button', { name: 'Remove' }).click();
  await page.getByRole('button', { name: 'Check now' }).click();
  await expect
    .poll(() => changes)
    .toEqual([
      ['POST', 'previews/previews--shop-pr-14/approve', { commit: COMMIT }],
      ['POST', 'previews/previews--shop-pr-13/redeploy', null],
      ['DELETE', 'previews/previews--shop-pr-12', null],
      ['POST', 'previews/sync', null],
    ]);
  expect(faults).toEqual([]);
});

test('a branch of a real repository gets a preview, whose stack opens', async ({ page, manager, faults }) => {
  const server = await new GitServer().start();
  try {
    const web = 'services:\n  web:\n    image: nginx:1.30\n    ports: ["8080:80"]\n';
    server.commit({ 'compose.yaml': web });
    server.git('shop', 'branch', 'next');
    await manager.admin.call('deployStackGit', {
      params: { stack: 'shop' },
      body: { address: server.address() },
    });
    await openLive(page, '/stack?name=shop&tab=git');
    await page.getByRole('button', { name: 'Enable previews…' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Domain').fill('preview.example.com');
    await dialog.getByLabel('Deploy pull requests').uncheck();
    await dialog.getByLabel('Branches').fill('next');
    await page.keyboard.press('Enter');
    const row = page.getByRole('list', { name: 'Previews' }).getByRole('listitem');
    await expect(row.getByRole('link', { name: /shop-next\.preview/ })).toBeVisible({ timeout: 20_000 });
    await page.getByRole('button', { name: 'Show password' }).click();
    const { password } = await manager.admin.call('getPreviewPassword', { params: { stack: 'shop' } });
    await expect(page.getByText(password)).toBeVisible();
    await row.getByRole('link', { name: /^Stack/ }).click();
    await expect(page.getByRole('heading', { name: 'previews--shop-next', level: 1 })).toBeVisible();
    expect(faults).toEqual([]);
  } finally {
    server.stop();
  }
});
