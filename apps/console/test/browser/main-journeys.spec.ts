// One journey through each main page. They run in `npm test`; add others to journeys.spec.ts.
import { PASSWORD } from '../fake-manager/password.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(async ({ context, manager }, { title }) => {
  if (!title.includes('@signed-out')) {
    await signIn(context, manager);
  }
});

test('sign-in redirects to the requested page @signed-out', async ({ page, faults }) => {
  await page.goto('/service?name=shop_web&tab=tasks');
  await expect(page).toHaveURL(/\/login\?next=/);
  await page.getByLabel('Username').fill('admin');
  await page.getByLabel('Password').fill('wrong');
  await page.getByRole('button', { name: 'Sign in' }).click();
  await expect(page.getByText('Incorrect username or password.')).toBeVisible();
  await page.getByLabel('Password').fill(PASSWORD);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await expect(page.getByRole('heading', { name: 'shop_web' })).toBeVisible();
  expect(faults).toEqual([]);
});

test('deploys a service from an image alone and shows its progress', async ({ page, manager }) => {
  await openLive(page, '/');
  let clicks = 0;
  await page.getByRole('button', { name: 'Deploy', exact: true }).click();
  await page.getByRole('menuitem', { name: /^Image/ }).click();
  clicks += 2;
  await page.getByLabel('Image', { exact: true }).fill('nginx:alpine');
  await expect(page.getByText('1 task starts')).toBeVisible();
  await page.getByRole('button', { name: 'Create and start 1 task' }).click();
  clicks += 1;
  await expect(page.getByText('1 of 1 tasks healthy').first()).toBeVisible();
  expect(clicks).toBeLessThanOrEqual(3);
  expect(manager.world.service('nginx')?.spec).toEqual({
    name: 'nginx',
    task: { container: { image: 'nginx:alpine' } },
    mode: { type: 'replicated', replicas: 1 },
  });
});

test('scaling changes the replicas and nothing else', async ({ page, manager }) => {
  const before = manager.world.service('shop_worker')?.spec;
  await openLive(page, '/services');
  await page.locator('tr[data-row]', { hasText: 'shop_worker' }).focus();
  await page.keyboard.press('s');
  await page.getByRole('button', { name: 'Increase replicas' }).click();
  await expect(page.getByText('1 task starts')).toBeVisible();
  await page.getByRole('button', { name: 'Scale to 5' }).click();
  await expect(page.locator('tr[data-row]', { hasText: 'shop_worker' })).toContainText('5/5');
  expect(manager.world.service('shop_worker')?.spec).toEqual({
    ...before,
    mode: { type: 'replicated', replicas: 5 },
  });
});

test('plans, rolls out and rolls back a new image', async ({ page, manager }) => {
  await openLive(page, '/service?name=shop_api');
  await page.getByRole('button', { name: 'Deploy new image' }).click();
  await page.getByRole('combobox', { name: 'Image' }).fill('registry.example.net/shop/api:2.5.0');
  await expect(page.getByRole('dialog').getByTitle('task.container.image')).toHaveText('Image');
  await page.getByRole('button', { name: 'Deploy image' }).click();
  await expect(page.getByRole('heading', { name: 'Update', exact: true })).toBeVisible();
  await page.getByRole('button', { name: 'Roll back' }).first().click();
  await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click();
  await expect.poll(() => manager.world.service('shop_api')?.spec.task.container.image).toContain(':2.4.1');
});

test('shows a stack error at its line and column, and deploys after the fix', async ({ page, manager }) => {
  await openLive(page, '/stacks/new');
  await page.getByLabel('Stack name').fill('blog');
  await page.locator('.cm-content').click();
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText('services:\n  web:\n    image: nginx:alpine\n    replica: 2\n');
  await expect(page.getByRole('button', { name: '4:5' })).toBeVisible();
  await expect(page.locator('.cm-lint-marker-error')).toHaveCount(1);
  await page.getByRole('button', { name: 'Deploy stack' }).click();
  expect(manager.world.service('blog_web')).toBeUndefined();
  await page.locator('.cm-content').click();
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText('services:\n  web:\n    image: nginx:alpine\n');
  await expect(page.getByText('1 task starts')).toBeVisible();
  await page.getByRole('button', { name: 'Deploy stack' }).click();
  await expect(page).toHaveURL(/\/stack\?name=blog/);
  await expect(page.getByText('Healthy').first()).toBeVisible();
});

test('labels, filters and follows the logs of all tasks', async ({ page, manager }) => {
  await openLive(page, '/service?name=shop_web&tab=logs');
  const log = page.getByRole('log');
  await expect(log).toContainText('web.1');
  await expect(log).toContainText('connection refused');
  await page.getByRole('searchbox').fill('refused|slow query');
  await expect(log).not.toContainText('GET /health');
  await expect(log.locator('mark').first()).toHaveText(/refused|slow query/);
  await page.getByRole('searchbox').fill('(');
  await expect(page.getByText(/Invalid regular expression/)).toBeVisible();
  await page.getByRole('searchbox').fill('');
  await expect(log).toContainText('GET /health');
  // A resize in the frame of the scroll event, as when a notice appears, must not undo the scroll.
  await log.evaluate(async (element) => {
    await new Promise(requestAnimationFrame);
    element.scrollTop = 0;
    element.dispatchEvent(new Event('scroll'));
    element.parentElement?.before('A notice');
  });
  manager.linesPerSecond = 200;
  await expect(page.getByRole('button', { name: /new lines/ })).toBeVisible();
  await expect(page.getByRole('status').filter({ hasText: 'Paused' })).toBeVisible();
  await expect(log).toHaveJSProperty('scrollTop', 0);
  await page.getByRole('button', { name: /new lines/ }).click();
  await expect
    .poll(() => log.evaluate((element) => element.scrollHeight - element.scrollTop - element.clientHeight))
    .toBeLessThan(60);
});
