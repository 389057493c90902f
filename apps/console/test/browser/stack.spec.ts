import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'empty' });

const source = `services:
  web:
    image: shop/web:1.18.0
    deploy: { labels: { skep.domain: shop.test, skep.domain.port: "8080" } }
    depends_on: [db]
  db:
    image: postgres:18
    volumes: [data:/data]
volumes: { data: {} }
`;

test('the stack page shows dependencies, events and drift', async ({ context, page, manager, faults }) => {
  await signIn(context, manager);
  await manager.admin.call('deployStack', { params: { stack: 'shop' }, body: { source } });
  await openLive(page, '/stack?name=shop');
  const diagram = page.getByRole('list', { name: 'Architecture' });
  await expect(diagram.getByRole('link')).toHaveText(['web', /^shop\.test/, 'db', 'Volume data']);
  await expect(diagram).toContainText('Starts after db has started.');
  await expect(page.getByText(/stack shop.* deployed|deployed.* stack shop/i)).toBeVisible();
  await expect(page.getByRole('definition').filter({ hasText: 'None' })).toBeVisible();

  await manager.admin.call('scaleService', { params: { service: 'shop_web' }, body: { replicas: 3 } });
  await expect(page.getByRole('row').filter({ hasText: 'Drifted' })).toContainText('web');
  await expect(page.locator('main header').getByText('Drifted')).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Actions for shop_db' }).click();
  await page.getByRole('menuitem', { name: /^Restart/ }).click();
  await expect(page.getByRole('dialog')).toContainText('shop_db');
  await page.keyboard.press('Escape');

  await page.getByRole('link', { name: 'Edit and redeploy' }).click();
  const kept = page.getByRole('table').filter({ hasText: 'Running (kept)' });
  await expect(kept.getByRole('columnheader')).toHaveText(['Field', 'Running (kept)', 'In the file']);
  await expect(kept.getByRole('cell')).toHaveText(['3', '1']);
  await expect(page.locator('del')).toHaveCount(0);
  expect(faults).toEqual([]);
});
