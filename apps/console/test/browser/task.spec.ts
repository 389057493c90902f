import { expect, holdScript, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('a task page shows its start time, configuration and health checks', async ({
  page,
  manager,
  faults,
}) => {
  const container = {
    image: 'registry.example.net/tools/ledger:3',
    env: ['TZ=Europe/Paris', 'API_TOKEN=hunter2'],
    mounts: [{ type: 'volume' as const, source: 'ledger', target: '/data' }],
    healthcheck: { test: ['CMD', 'true'] },
  };
  await manager.admin.call('createService', {
    body: { name: 'ledger', task: { container }, mode: { type: 'replicated', replicas: 1 } },
  });
  const running = () =>
    manager.world.view
      .list('task')
      .find(({ serviceName, status }) => serviceName === 'ledger' && status.state === 'running');
  await expect.poll(() => running()?.id).toBeDefined();
  const id = running()?.id ?? '';
  await openLive(page, `/task?id=${id}`);
  await expect(page.getByText(/started after/)).toBeVisible();
  await expect(page).toHaveURL(/&service=ledger&slot=1$/);
  await expect(page.getByText('Europe/Paris')).toBeVisible();
  await expect(page.getByText('hunter2')).toHaveCount(0);
  await page.getByRole('button', { name: 'Show value of API_TOKEN' }).click();
  await expect(page.getByText('hunter2')).toBeVisible();
  await expect(page.getByRole('link', { name: 'ledger', exact: true }).last()).toHaveAttribute(
    'href',
    /\/volume\?name=ledger/,
  );
  await expect(page.getByText('Failed (exit code 1)')).toBeVisible();
  await expect(page.getByText('connection refused')).toBeVisible();
  await page.getByRole('button', { name: /^Actions for/ }).click();
  await page.getByRole('menuitem', { name: 'Show on map' }).click();
  await expect(page.locator(`a[data-task="${id}"]`)).toBeVisible();
  await expect(page.getByRole('searchbox')).toHaveValue(`id:${id}`);
  expect(faults).toEqual([]);
});

test('a service page shows drift from the compose file of its stack', async ({ page, manager, faults }) => {
  const compared = page.waitForResponse((response) => response.url().endsWith('/stacks/shop/plan'));
  await openLive(page, '/service?name=shop_worker');
  await compared;
  const note = page.getByText('1 field has drifted from the Compose file (revision 1)');
  await expect(note).toBeHidden();
  await manager.admin.call('scaleService', { params: { service: 'shop_worker' }, body: { replicas: 6 } });
  await expect(note).toBeVisible();
  await page.getByText('Show differences').click();
  await expect(page.getByTitle('mode.replicas')).toHaveText('Replicas');
  await page.getByRole('link', { name: 'Open Compose file' }).click();
  await expect(page.getByText('The stack has drifted from its Compose file (revision 1)')).toBeVisible();
  expect(faults).toEqual([]);
});

test.describe('with failing services', () => {
  test.use({ scenario: 'trouble' });

  test('retries loading the last log lines after transient errors', async ({ page }) => {
    let requestCount = 0;
    await page.route(/\/logs\?.*previous=true/, (route) => {
      requestCount += 1;
      const task = new URL(route.request().url()).searchParams.get('task');
      return requestCount === 1
        ? route.fulfill({ status: 503, json: { error: { code: 'unavailable', message: 'no leader' } } })
        : requestCount === 2
          ? route.fulfill({ json: { tasks: [{ id: task, problem: 'did not answer in time' }], lines: [] } })
          : route.fallback();
    });
    await openLive(page, '/health');
    const line = page.getByRole('listitem').filter({ hasText: 'tick' }).first();
    await line.getByRole('link', { name: 'Explain' }).click();
    await expect(page.getByText('Could not load recent logs: did not answer in time')).toBeVisible();
    await expect(page.getByRole('figure').first()).toContainText('unknown key "prot"');
    expect(requestCount).toBe(3);
  });

  test('a task that a crash loop removes while its page loads is shown, with links to newer attempts', async ({
    page,
    manager,
  }) => {
    await openLive(page, '/health');
    const release = await holdScript(page, '"attempts"');
    const loading = page.waitForRequest(/\/task\.txt/);
    const line = page.getByRole('listitem').filter({ hasText: 'tick' }).first();
    await line.getByRole('link', { name: 'Explain' }).click();
    const id = new URL((await loading).url()).searchParams.get('id') ?? '';
    manager.world.pass(120_000);
    const tasks = manager.world.view.list('task').filter(({ serviceName }) => serviceName === 'tick');
    expect(tasks.map((task) => task.id)).not.toContain(id);
    await expect(line.getByRole('link', { name: 'Explain' })).not.toHaveAttribute('href', new RegExp(id));
    release();
    await expect(page.getByText('tick.1 was removed. This is its last known state.')).toBeVisible();
    const attempts = page.locator('section').filter({ hasText: 'Attempts in this slot' });
    await expect(attempts.getByRole('link')).toHaveCount(tasks.length);

    await page.reload();
    await expect(page.getByText(`Task ${id.slice(0, 12)} was removed from the task history`)).toBeVisible();
    await expect(page.getByRole('heading', { level: 1 })).toContainText('tick.1');
    await openLive(page, `/task?id=${id}&service=tick&slot=9`);
    await expect(page.getByRole('link', { name: 'Open tick' })).toBeVisible();
  });
});
