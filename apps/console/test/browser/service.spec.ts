import { deploySite } from './applications.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'empty', viewport: { width: 1440, height: 900 } });

const params = { service: 'api' };

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
  await manager.admin.call('createService', {
    body: {
      name: 'api',
      mode: { type: 'replicated', replicas: 4 },
      update: { order: 'start-first' },
      endpoint: { ports: [{ publishedPort: 8080, targetPort: 80, protocol: 'tcp', publishMode: 'ingress' }] },
      task: { container: { image: 'shop/api:1', env: ['STRIPE_KEY=sk_live'] } },
    },
  });
  manager.world.pass(10_000);
});

test('the first screen has the address, the deployments and volumes', async ({ page, manager, faults }) => {
  const mounts = [{ type: 'volume', source: 'uploads', target: '/data' }];
  await manager.admin.call('patchService', { params, body: { task: { container: { mounts } } } });
  manager.world.pass(120_000);
  await openLive(page, '/service?name=api');
  await expect(page.getByRole('link', { name: /:8080/ })).toHaveAttribute('href', /^http:.+:8080$/);
  await expect(page.getByText(/^Deployed by/)).toBeInViewport();
  await expect(page.getByRole('heading', { name: 'Deployments' })).toBeInViewport();
  await expect(page.getByRole('listitem').filter({ hasText: 'uploads' })).toContainText('No backup');
  expect(faults).toEqual([]);
});

test('a service with a domain leads with its address and traffic, and names its stack', async ({
  page,
  manager,
}) => {
  await deploySite(manager, 'shop/web:1');
  await openLive(page, '/service?name=shop_web');
  await expect(page.getByRole('navigation', { name: 'Breadcrumb' }).getByRole('link')).toHaveText([
    'Applications',
    'shop',
  ]);
  await expect(page.getByRole('definition').first()).toContainText('shop.test');
  await expect(page.locator('main').getByRole('heading')).toContainText([
    /Requests/,
    /rror/,
    /Latency/,
    'Deployments',
    'CPU',
  ]);
  await expect(page.getByRole('heading', { name: /Latency/ })).toBeInViewport();
  await expect(page.locator('main header').first().getByRole('button')).toHaveText(['Deploy new image', '']);
});

test('after a deployment of its stack, an unchanged service is still live', async ({ page, manager }) => {
  await deploySite(manager, 'shop/web:1');
  await deploySite(manager, 'shop/web:2');
  const entries = page.getByRole('list', { name: 'Deployments' }).locator('> li');
  await openLive(page, '/service?name=shop_db');
  await expect(entries).toHaveText([/^Liveshop #1/]);
  await openLive(page, '/service?name=shop_web');
  await expect(entries).toHaveText([/^Liveshop #2/, /^Supersededshop #1/]);
  await openLive(page, '/service?name=shop_web&tab=revisions');
  await expect(page.getByRole('main').locator('ins')).toHaveText([/^shop\/web:2/]);
  await openLive(page, '/stack?name=shop&tab=variables');
  await expect(page.getByRole('main').getByRole('heading', { name: /^shop_/ })).toHaveText([
    'shop_web',
    'shop_db',
  ]);
});

test('a failed update shows what still runs, explains the failure once and offers a rollback', async ({
  page,
  manager,
}) => {
  await manager.admin.call('patchService', {
    params,
    body: { task: { container: { image: 'missing/api:2' } } },
  });
  manager.world.pass(10_000);
  await openLive(page, '/service?name=api');
  const rollout = page.getByRole('region', { name: 'Update', exact: true });
  await expect(page.locator('main button.bg-accent')).toHaveText('Roll back');
  await expect(page.getByText('Live deployment').locator('..')).toContainText('#1');
  await expect(rollout.getByRole('button', { name: 'Resume' })).not.toHaveClass(/bg-accent/);
  await expect(rollout).toContainText('Revision 1 · 4 tasks');
  await expect(page.getByRole('listitem').filter({ hasText: 'Replacement' })).toContainText(
    /Running.*Rejected/,
  );
  await expect(page.getByText('No task runs this image')).toBeVisible();
  await expect(page.getByText('4 tasks run shop/api:1')).toBeVisible();
  const cause = await page.locator('[data-finding] span.font-semibold').innerText();
  await expect(page.getByRole('main').getByText(cause)).toHaveCount(1);
  expect(await axeViolations(page)).toEqual([]);
});

test('the YAML tab hides secret values until the user edits', async ({ page }) => {
  await openLive(page, '/service?name=api&tab=yaml');
  const editor = page.locator('.cm-content');
  await expect(editor).toContainText('STRIPE_KEY=••••••••');
  await expect(editor).toHaveAttribute('aria-readonly', 'true');
  await page.getByRole('button', { name: 'Show values and edit' }).click();
  await expect(editor).toContainText('STRIPE_KEY=sk_live');
  await expect(editor).toHaveAttribute('aria-readonly', 'false');
});
