import { expect, test, type Page } from '@playwright/test';

import { REGISTRY } from '@skep/lab';

import { CountingUser } from './counting-user.ts';
import { IMAGE, consoleUrl, createService, docker, lab, rowOf, swarm, tasksOf } from './swarm-lab.ts';
import { WebhookReceiver } from './webhook-receiver.ts';

const WEB = `${REGISTRY}/skep/web`;
const CONVERGE = { timeout: 40_000 };

/**
 * Tests the common user workflows, starting from the overview page. The click and field counts are exact, so a change
 * in either direction must update them. The shell workflow is at the end of console.spec.ts, because it kills a
 * manager.
 */
export function testWorkflows(pageOf: () => Page): void {
  let webhook: WebhookReceiver;
  let page: Page;

  /** Opens the overview page and starts counting. */
  const openOverview = async (): Promise<CountingUser> => {
    await page.goto(consoleUrl('h1'));
    await expect(page.getByRole('heading', { level: 1 })).toContainText(
      /on \d nodes|error|warning|unconfirmed/,
    );
    return new CountingUser(page);
  };

  test.beforeAll(async () => {
    page = pageOf();
    webhook = await WebhookReceiver.open((await lab.status()).client.ip);
    await docker('h1', 'secret', 'create', 'password', '/etc/hostname');
    const options = '--secret password --stop-grace-period 1s --update-monitor 1s'.split(' ');
    await Promise.all([
      createService('broken', '--restart-delay', '1s', IMAGE, 'nosuchprogram'),
      createService('vault', ...options, IMAGE, 'sleep', '1000'),
    ]);
  });

  test.afterAll(async () => {
    webhook.close();
    await docker('h1', 'service', 'rm', 'broken', 'vault', 'web');
  });

  test('add a webhook and receive a test message', async () => {
    await page.goto(`${consoleUrl('h1')}/settings/notifications`);
    await page.getByRole('button', { name: 'Add channel' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Name', { exact: true }).fill('inbox');
    await dialog.getByLabel('Type').selectOption('json');
    await dialog.getByLabel('Webhook URL').fill(webhook.url);
    await dialog.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('button', { name: 'Send test to inbox' }).click();
    await expect(page.getByText('Test notification sent to inbox.')).toBeVisible();
    expect(webhook.messages.map((message) => message.test)).toContain(true);
  });

  test('add a node: copy the join command and see the node join', async () => {
    const user = await openOverview();
    await user.click(page.getByRole('link', { name: 'Add node' }));
    const copy = page.getByRole('button', { name: 'Run as root on the new host' });
    await copy.waitFor();
    // A headless browser may have no clipboard.
    await page.evaluate(
      'void (navigator.clipboard.writeText = async (text) => { document.body.dataset.copied = text; })',
    );
    await user.click(copy);
    expect(user.effort).toEqual({ clicks: 2, fields: 0 });
    await expect(page.locator('body')).toHaveAttribute('data-copied', /^swarm join --token SWMTKN-1-/);
    const command = (await page.locator('body').getAttribute('data-copied')) ?? '';
    await swarm('h4', ...command.split(' ').slice(1));
    const arrived = page.getByRole('listitem').filter({ has: page.getByRole('link', { name: 'h4' }) });
    await expect(arrived).toContainText('Ready', CONVERGE);
  });

  test('deploy a service from an image and watch it start', async () => {
    const user = await openOverview();
    await user.click(page.getByRole('button', { name: 'Deploy', exact: true }));
    await user.click(page.getByRole('menuitem', { name: /^Image/ }));
    await user.type(page.getByLabel('Image', { exact: true }), `${WEB}:latest`);
    await user.click(page.getByRole('button', { name: 'Create and start 1 task' }));
    expect(user.effort).toEqual({ clicks: 3, fields: 1 });
    await expect(page.getByText('1 of 1 tasks healthy')).toBeVisible(CONVERGE);
  });

  test('deploy a stack from a compose file', async () => {
    const user = await openOverview();
    await user.click(page.getByRole('button', { name: 'Deploy', exact: true }));
    await user.click(page.getByRole('menuitem', { name: /^Compose file/ }));
    await user.type(page.getByLabel('Stack name'), 'blog');
    const source = `services: {front: {image: "${IMAGE}", command: [sleep, "1000"], stop_grace_period: 1s}}\n`;
    await user.paste(page.locator('.cm-content'), source);
    // The plan appears before the user confirms.
    await expect(page.getByText('1 task starts').first()).toBeVisible();
    await user.click(page.getByRole('button', { name: 'Deploy stack' }));
    expect(user.effort).toEqual({ clicks: 3, fields: 2 });
    await expect(page).toHaveURL(/\/stack\?name=blog/);
    await expect(page.getByText('Healthy').first()).toBeVisible(CONVERGE);
  });

  test('see why a task fails on the overview, with details one click away', async () => {
    const user = await openOverview();
    const table = page.getByRole('table', { name: 'Applications' });
    await expect(table).toContainText('Executable nosuchprogram was not found in the image.', CONVERGE);
    expect(user.effort).toEqual({ clicks: 0, fields: 0 });
    await user.click(table.getByRole('link', { name: 'broken', exact: true }));
    await expect(page.locator('main div[data-finding]').first()).toContainText('nosuchprogram');
    expect(user.effort).toEqual({ clicks: 1, fields: 0 });
  });

  test('read the logs of all tasks of a service', async () => {
    const user = await openOverview();
    await user.click(page.getByRole('button', { name: 'Logs of hello', exact: true }));
    expect(user.effort).toEqual({ clicks: 1, fields: 0 });
    for (const task of ['hello.1', 'hello.2', 'hello.3']) {
      await expect(page.getByRole('log')).toContainText(task);
    }
  });

  test('scale a service', async () => {
    const user = await openOverview();
    await user.goTo('Services');
    await user.click(page.getByRole('button', { name: 'Scale hello up by one' }));
    // The first click opens the list.
    expect(user.effort).toEqual({ clicks: 2, fields: 0 });
    await expect(rowOf(page, 'hello')).toContainText('4/4', CONVERGE);
  });

  test('watch a rollout without a click, and roll it back', async () => {
    await page.goto(`${consoleUrl('h1')}/service?name=web`);
    await page.getByRole('button', { name: 'Deploy new image' }).click();
    await page.getByRole('combobox', { name: 'Image' }).fill(`${WEB}:2`);
    await page.getByRole('button', { name: 'Deploy image' }).click();
    const user = new CountingUser(page);
    const rollout = page.getByRole('region', { name: 'Update', exact: true });
    await expect(rollout).toContainText('1 of 1 tasks updated', CONVERGE);
    expect(user.effort).toEqual({ clicks: 0, fields: 0 });
    await user.click(rollout.getByRole('button', { name: 'Roll back' }));
    const dialog = page.getByRole('dialog', { name: 'Roll back web' });
    await user.click(dialog.getByRole('button', { name: 'Roll back' }));
    expect(user.effort).toEqual({ clicks: 2, fields: 0 });
    await expect(rollout).toContainText('tasks rolled back', CONVERGE);
    const image = '{{.Spec.TaskTemplate.ContainerSpec.Image}}';
    expect(await docker('h2', 'service', 'inspect', '--format', image, 'web')).toContain('web:latest');
  });

  test('rotate a secret', async () => {
    const user = await openOverview();
    await user.goTo('Resources', 'Secrets & configs');
    await user.click(page.getByRole('button', { name: 'Rotate password' }));
    await user.type(page.getByRole('dialog').getByLabel('Value', { exact: true }), 'better');
    await user.click(page.getByRole('button', { name: 'Save and update 1 service' }));
    expect(user.effort).toEqual({ clicks: 3, fields: 1 });
    await expect(page.getByRole('dialog')).toContainText('up to date', CONVERGE);
    await expect(async () => {
      const { host = '' } = (await tasksOf('vault'))[0] ?? {};
      const containers = await docker(host, 'ps', '--quiet', '--filter', 'name=vault');
      const [newest = ''] = containers.split('\n');
      expect(await docker(host, 'exec', newest, 'cat', '/run/secrets/password')).toBe('better');
    }).toPass(CONVERGE);
  });

  test('drain a node', async () => {
    try {
      const user = await openOverview();
      await user.click(page.locator('main').getByRole('link', { name: 'h3', exact: true }).first());
      await user.click(page.getByRole('button', { name: 'Drain', exact: true }));
      const dialog = page.getByRole('dialog', { name: 'Drain h3' });
      await expect(dialog.getByRole('listitem').filter({ hasText: 'hello' })).toContainText('moves');
      await user.click(dialog.getByRole('button', { name: 'Drain', exact: true }));
      expect(user.effort).toEqual({ clicks: 3, fields: 0 });
      await expect(page.getByText('Draining h3.')).toBeVisible();
      await expect
        .poll(() => docker('h1', 'node', 'inspect', '--format', '{{.Spec.Availability}}', 'h3'))
        .toBe('drain');
    } finally {
      await docker('h1', 'node', 'update', '--availability', 'active', 'h3');
    }
  });

  test('the webhook has received an alert for the failing service', async () => {
    await expect.poll(() => webhook.firingNames, { timeout: 80_000 }).toContain('broken');
  });
}
