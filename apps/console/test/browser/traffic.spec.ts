import type { FakeManager } from '../fake-manager/server.ts';
import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { deployStaged } from './staged.ts';

test.use({ scenario: 'empty' });
test.beforeEach(({ context, manager }) => signIn(context, manager));

const DOMAINS = {
  'skep.domain': 'shop.example.com,next.example.com',
  'skep.domain.port': '80',
  'skep.domain.certificate': 'none',
};

async function createWeb({ admin, world }: FakeManager, labels: Record<string, string>): Promise<void> {
  const task = { container: { image: 'shop:1' } };
  const update = { parallelism: 1, monitorNs: 1e8 };
  const mode = { type: 'replicated', replicas: 2 } as const;
  await admin.call('createService', { body: { name: 'web', labels, task, update, mode } });
  // Only a revision that has served can be the last good one.
  await world.passAsync(10_000);
}

async function updateWeb({ admin }: FakeManager): Promise<void> {
  const body = { task: { container: { image: 'shop:2' } } };
  await admin.call('patchService', { params: { service: 'web' }, body });
}

test('sets a canary strategy, follows an update, and aborts it', async ({ page, manager, faults }) => {
  await createWeb(manager, DOMAINS);
  await openLive(page, '/service?name=web&tab=config');
  const dialog = page.getByRole('dialog');
  await page.getByLabel('Strategy', { exact: true }).selectOption('canary');
  await page.getByLabel('Steps').fill('50,10');
  await expect(page.getByLabel('Steps')).toHaveAccessibleDescription(/rising percentages/);
  await page.getByLabel('Steps').fill('20,60');
  await page.getByLabel('Test domain').fill('other.example.com');
  expect(await axeViolations(page)).toEqual([]);
  await page.keyboard.press('Enter');
  await expect(dialog).toContainText('is not a domain of the service');
  await expect(dialog.getByRole('button', { name: 'Deploy', exact: true })).toBeDisabled();
  await dialog.getByRole('button', { name: 'Cancel' }).click();
  await page.getByLabel('Test domain').fill('next.example.com');
  await deployStaged(page);

  await updateWeb(manager);
  const strip = page.getByRole('region', { name: 'Canary update' });
  await expect(strip.locator('[aria-current=step]')).toHaveText('20%');
  await expect(strip.getByRole('table')).toBeVisible();
  // The leader discards a report that arrives before its first pass of the step.
  await expect
    .poll(async () => {
      manager.proxies.reportCanary('web', { count: 320, errors: 2 }, { count: 80, errors: 0 });
      const { stage } = await manager.admin.call('getRollout', { params: { service: 'web' } });
      return stage?.analysis?.canary.responses;
    })
    .toBe(80);
  await expect(strip.getByRole('row', { name: 'Responses 320 80' })).toBeVisible();
  await expect(strip).toContainText('1 of 1 ready');
  await expect(strip.getByRole('link', { name: /next.example.com/ })).toBeVisible();
  await expect(page.getByText('new', { exact: true })).toHaveCount(1);
  expect(await axeViolations(page)).toEqual([]);

  await strip.getByRole('button', { name: 'Abort' }).click();
  await dialog.getByRole('button', { name: 'Abort' }).click();
  await expect(strip).toBeHidden();
  expect(manager.world.service('web')?.spec.task.container.image).toBe('shop:1');
  expect(faults).toEqual([]);
});

test('promotes a blue-green update, and rolls back to the kept tasks', async ({ page, manager, faults }) => {
  await createWeb(manager, { ...DOMAINS, 'skep.update.strategy': 'blue-green' });
  await openLive(page, '/service?name=web');
  await updateWeb(manager);
  const strip = page.getByRole('region', { name: 'Blue-green update' });
  await expect(strip).toContainText('Waiting for a user to promote it');
  await strip.getByRole('button', { name: 'Promote' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Promote' }).click();
  await expect(strip).toContainText('The old tasks are kept until');
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('link', { name: 'Tasks', exact: true }).click();
  await expect(page.getByRole('row').filter({ hasText: 'spare' })).toHaveCount(2);
  await page.goBack();
  await strip.getByRole('button', { name: 'Roll back now' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Roll back now' }).click();
  await expect(strip).toBeHidden();
  expect(manager.world.service('web')?.spec.task.container.image).toBe('shop:1');
  expect(faults).toEqual([]);
});

test('enables sleep, shows a sleeping service everywhere, and wakes it', async ({
  page,
  manager,
  faults,
}) => {
  const labels = JSON.stringify(DOMAINS);
  const source = `services:\n  web:\n    image: shop:1\n    deploy: { labels: ${labels} }\n`;
  await manager.admin.call('deployStack', { params: { stack: 'shop' }, body: { source } });
  await openLive(page, '/service?name=shop_web&tab=scaling');
  await page.getByLabel('Idle time').fill('1s');
  await expect(page.getByLabel('Idle time')).toHaveAccessibleDescription(/from 10s to 7d/);
  await page.getByLabel('Idle time').fill('20m');
  await deployStaged(page);

  manager.proxies.idle('shop_web');
  for (const path of ['/services', '/', '/stack?name=shop', '/domains', '/service?name=shop_web']) {
    await openLive(page, path);
    await expect(page.locator('main')).toContainText('Sleeping');
    await expect(page.locator('main')).not.toContainText(/Stopped|No targets|0\/0|0 tasks/);
  }
  await expect(page.getByText('The next request wakes the service')).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Wake', exact: true }).click();
  await expect(page.getByText('1 task runs this image')).toBeVisible();

  await page.getByRole('link', { name: 'Scaling', exact: true }).click();
  await page.getByLabel('Idle time').clear();
  await deployStaged(page);
  expect(manager.world.service('shop_web')?.spec.labels).not.toHaveProperty(['skep.sleep']);
  expect(faults).toEqual([]);
});

test('promotes the blue-green release of a stack on its page', async ({ page, manager }) => {
  const labels = { ...DOMAINS, 'skep.update.strategy': 'blue-green' };
  for (const image of ['shop:1', 'shop:2']) {
    const web = { image, deploy: { labels, update_config: { monitor: '100ms' } } };
    const source = JSON.stringify({ services: { web } });
    await manager.admin.call('deployStack', { params: { stack: 'shop' }, body: { source } });
    await manager.world.passAsync(10_000);
  }
  await openLive(page, '/stack?name=shop');
  await page.getByRole('button', { name: 'Promote' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Promote' }).click();
  await expect.poll(() => manager.world.service('shop_web')?.stagedUpdate?.weight).toBe(100);
});
