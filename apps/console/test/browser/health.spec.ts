import type { Page } from '@playwright/test';

import type { FindingView } from '@skep/contract';

import { aFinding } from '../a-finding.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

const FINDINGS = '**/api/v1/findings?*';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

async function stubFindings(page: Page, items: FindingView[], rest: object = {}): Promise<void> {
  const json = { items, checks: [], isFrozen: false, digest: 'stub', rev: 1, ...rest };
  await page.route(FINDINGS, (route) => route.fulfill({ json }));
}

test('a finding appears on the page, in the navigation and in the tab, and ends with the repair', async ({
  page,
  manager,
  faults,
}) => {
  await openLive(page, '/health');
  await expect(page.getByText('No problems found')).toBeVisible();
  await manager.admin.call('createService', {
    body: {
      name: 'gpu',
      task: { container: { image: 'train:1' }, placement: { constraints: ['node.labels.gpu==true'] } },
      mode: { type: 'replicated', replicas: 1 },
    },
  });
  const finding = page.locator('li[data-finding="service.unplaced"]');
  await finding.getByText('Evidence').click();
  await expect(finding.locator('pre')).toContainText('sched.constraint');
  await expect(page.getByRole('link', { name: 'Applications 1 need attention' })).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);

  await finding.getByRole('link', { name: 'gpu' }).click();
  await expect(page.locator('div[data-finding="service.unplaced"]')).toBeVisible();
  await expect(page).toHaveTitle('(1) gpu · Skep');
  // Next adds a second link if it hydrates after the first has changed. Browsers use the last.
  const icon = page.locator('link[rel="icon"]').last();
  await expect(icon).toHaveAttribute('href', /^data:/);

  await manager.admin.call('removeService', { params: { service: 'gpu' } });
  await expect(page.locator('[data-finding]')).toHaveCount(0);
  await expect(page).toHaveTitle('gpu · Skep');
  await expect(icon).toHaveAttribute('href', /^\/icon/);
  expect(faults).toEqual([]);
});

test('lists and detail pages show a finding about objects whose tasks are healthy', async ({
  page,
  manager: { world, admin },
}) => {
  const [volume] = (await admin.call('listVolumes', {})).items;
  const affects = [
    { kind: 'service', id: world.service('shop_web')?.id ?? '', name: 'shop_web', stack: 'shop' },
    { kind: 'node', id: world.node('worker-1').id, name: 'worker-1' },
    { kind: 'volume', id: `${volume?.nodeId}/${volume?.name}`, name: '' },
  ];
  await stubFindings(page, [aFinding('domain', 'shop.test', { affects })]);
  for (const path of ['/services', '/', '/nodes', '/volumes']) {
    await openLive(page, path);
    await expect(page.locator('tr[data-row] [data-finding="domain.down"]')).toHaveText(
      path === '/' ? '1 service failing' : 'Error',
    );
  }
  for (const path of [
    '/service?name=shop_web',
    '/stack?name=shop',
    '/node?name=worker-1',
    `/volume?name=${volume?.name}&node=${volume?.nodeId}`,
  ]) {
    await openLive(page, path);
    await expect(page.locator('div[data-finding="domain.down"]')).toContainText('Start it.');
  }
});

const OUTAGES: Record<string, (page: Page) => Promise<unknown>> = {
  fail: (page) => page.route(FINDINGS, (route) => route.abort()),
  hang: (page) => page.route(FINDINGS, () => undefined),
  'are frozen': (page) => stubFindings(page, [], { isFrozen: true }),
  'are incomplete': (page) => stubFindings(page, [], { isPartial: true }),
};

for (const [name, begin] of Object.entries(OUTAGES)) {
  test(`nothing is healthy while the findings ${name}`, async ({ page }) => {
    await openLive(page, '/');
    await expect(page.locator('h1')).toContainText('healthy');
    await begin(page);
    await expect(page.locator('h1 [data-glyph]')).toHaveAttribute('data-glyph', 'unknown');
    await expect(page.getByText(/^(Healthy|Ready)$/)).toHaveCount(0);
    await expect(page).toHaveTitle('(?) Applications · Skep');
    await page.unroute(FINDINGS);
    await expect(page.locator('h1')).toContainText('healthy');
  });
}

test('an idle console receives no findings', async ({ page }) => {
  await openLive(page, '/health');
  const response = await page.waitForResponse(/unless=/);
  expect(await response.json()).toMatchObject({ items: [], checks: [] });
  await page.waitForResponse(/unless=/);
  await expect(page.getByRole('heading', { name: 'Checks' })).toBeVisible();
});

test('renders thousands of findings in pages, and filters all of them', async ({ page }) => {
  await stubFindings(
    page,
    Array.from({ length: 2000 }, (_, index) => aFinding('service', `s${String(index)}`)),
  );
  await openLive(page, '/health');
  const findings = page.locator('li[data-finding]');
  await expect(findings).toHaveCount(50);
  await page.getByRole('button', { name: 'Show more (1,950 left)' }).click();
  await expect(findings).toHaveCount(100);
  await page.getByLabel('Filter findings').fill('s1999');
  await expect(findings).toHaveCount(1);
});
