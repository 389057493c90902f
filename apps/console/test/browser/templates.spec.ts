import { GitServer } from '@skep/controlplane/testing';

import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

const WIKI = `x-template:
  title: <b>Wiki</b>
services:
  web:
    image: wiki:2.5
    ports: ["8099:80"]
`;

const server = new GitServer();

test.beforeAll(() => server.start());
test.afterAll(() => server.stop());
test.beforeEach(({ context, manager }) => signIn(context, manager));

test('the gallery keeps its filters in the URL, and works without the repositories', async ({ page }) => {
  await page.route('**/api/v1/template-repositories', (route) => route.fulfill({ status: 500 }));
  await openLive(page, '/stacks/new?way=template&category=web');
  await expect(page.getByText('Could not load the template repositories')).toBeVisible();
  const titles = page.getByRole('list', { name: 'Templates' }).getByRole('link');
  await page.getByRole('searchbox', { name: 'Search templates' }).fill('redis');
  await page.getByRole('button', { name: /^Search all categories/ }).click();
  await page.getByRole('button', { name: /^Databases/ }).click();
  await expect(page).toHaveURL('/stacks/new?way=template&q=redis&category=database');
  await titles.first().click();
  await expect(page.getByLabel('Stack name')).toHaveValue('redis');
  await page.goBack();
  await expect(page.getByRole('searchbox', { name: 'Search templates' })).toHaveValue('redis');
  await expect(page.getByRole('button', { name: /^Databases/ })).toHaveAttribute('aria-pressed', 'true');
  await openLive(page, '/stacks/new?way=template&template=moon');
  await expect(page.getByRole('heading', { name: 'Template moon not found' })).toBeVisible();
});

test('adds a repository, deploys its template from a draft, and removes it', async ({ page }) => {
  server.commit({ 'apps/wiki.yaml': WIKI, 'apps/bad.yaml': 'services: [' });
  await openLive(page, '/stacks/new?way=template&view=repositories');
  await page.getByRole('button', { name: 'Add repository' }).click();
  await page.getByLabel('Name', { exact: true }).fill('team');
  await page.getByLabel('Repository URL').fill(server.address());
  await page.keyboard.press('Enter');
  await expect(page.getByText('has no templates at its root')).toBeVisible();
  await page.getByLabel('Directory').fill('apps');
  await page.keyboard.press('Enter');
  await expect(page.getByText('apps/bad.yaml', { exact: true })).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  server.commit({ 'apps/bad.yaml': 'services: { web: { image: nginx } }' });
  await page.getByRole('button', { name: 'Refresh team' }).click();
  await expect(page.getByText('apps/bad.yaml', { exact: true })).toBeHidden();

  await page.getByRole('link', { name: 'All templates' }).click();
  const card = page.getByRole('listitem').filter({ hasText: '<b>Wiki</b>' });
  await expect(card).toContainText('Version 2.5 · Other · Repository team');
  await card.click();
  await expect(page.getByLabel('Stack name')).toHaveValue('wiki');
  await page.getByLabel('Stack name').fill('docs');
  await expect(page.getByText('1 task starts').first()).toBeVisible();
  await page.reload();
  await expect(page.getByLabel('Stack name')).toHaveValue('docs');
  await expect(page.getByText('1 task starts').first()).toBeVisible();
  await page.getByRole('button', { name: 'Deploy stack' }).click();
  await expect(page.getByRole('definition').first().getByRole('link').first()).toHaveAttribute(
    'href',
    /:8099$/,
  );

  await openLive(page, '/stacks/new?way=template&view=repositories');
  await page.getByRole('button', { name: 'Remove repository team' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
  await expect(page.getByRole('heading', { name: 'No template repositories' })).toBeVisible();
});
