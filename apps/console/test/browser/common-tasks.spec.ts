// Counts the clicks and fields of common tasks, from the home page. A change in either direction must update them.
import type { Locator, Page } from '@playwright/test';

import { GitServer } from '@skep/controlplane/testing';

import { deploySite } from './applications.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { createProject } from './project-setup.ts';

test.use({ scenario: 'empty' });
test.beforeEach(({ context, manager }) => signIn(context, manager));

async function userAtHome(page: Page, query = '') {
  await openLive(page, `/${query}`);
  const effort = { clicks: 0, fields: 0 };
  const click = (
    role: 'link' | 'button' | 'menuitem',
    name: string | RegExp,
    within: Page | Locator = page,
  ) => {
    effort.clicks += 1;
    return within.getByRole(role, { name, exact: true }).first().click();
  };
  const field = (target: string | Locator) => {
    effort.fields += 1;
    return typeof target === 'string' ? page.getByLabel(target, { exact: true }) : target;
  };
  return { effort, click, field };
}

test('from a Git URL to an HTTPS address', async ({ page }) => {
  const server = await new GitServer().start();
  try {
    const labels = '{skep.domain: site.test, skep.domain.port: "80", skep.domain.certificate: internal}';
    server.commit(
      { 'compose.yaml': `services:\n  web: {image: nginx, deploy: {labels: ${labels}}}\n` },
      'Add',
    );
    const { effort, click, field } = await userAtHome(page);
    await click('button', 'Deploy');
    await click('menuitem', /^Git repository/);
    await field('Stack name').fill('site');
    await field('Repository URL').fill(server.address());
    await click('button', 'Show plan');
    await click('button', 'Deploy and auto-sync');
    await expect(page.locator('main a[href="https://site.test"]').first()).toBeInViewport();
    expect(effort).toEqual({ clicks: 4, fields: 2 });
  } finally {
    server.stop();
  }
});

test('change a variable', async ({ page, manager }) => {
  await deploySite(manager, 'shop/web:1');
  const { effort, click, field } = await userAtHome(page);
  await click('button', 'Variables of shop');
  await field('Value of LOG_LEVEL').fill('debug');
  await click('button', 'Review and deploy');
  await click('button', 'Deploy', page.getByRole('dialog'));
  await expect
    .poll(() => manager.world.service('shop_web')?.spec.task.container.env)
    .toEqual(['LOG_LEVEL=debug']);
  expect(effort).toEqual({ clicks: 3, fields: 1 });
});

test('find why a deploy failed, and roll back', async ({ page, manager }) => {
  await deploySite(manager, 'shop/web:1');
  await deploySite(manager, 'crash/web:2');
  const { effort, click } = await userAtHome(page);
  await click('link', 'shop');
  await expect(page.getByText('unknown key "prot"')).toBeInViewport();
  await click('button', 'Roll back to revision 1');
  await click('button', 'Roll back to revision 1', page.getByRole('dialog'));
  await expect.poll(() => manager.world.service('shop_web')?.spec.task.container.image).toBe('shop/web:1');
  expect(effort).toEqual({ clicks: 3, fields: 0 });
});

test('find a log line from yesterday', async ({ page, manager }) => {
  await deploySite(manager, 'shop/web:1');
  const [task] = manager.world.view.tasksByService(manager.world.service('shop_web')?.id ?? '');
  manager.logs.write(task?.id ?? '', Date.now() - 86_400_000, 'refund A-77 rejected');
  const { effort, click, field } = await userAtHome(page);
  await click('button', 'Logs of shop');
  await field(page.getByRole('region', { name: 'Logs' }).getByRole('searchbox')).fill('A-77');
  await expect(page.getByRole('log')).toContainText('refund A-77 rejected');
  expect(effort).toEqual({ clicks: 1, fields: 1 });
});

test('invite a colleague to one project', async ({ page, manager }) => {
  await createProject(manager, 'staging');
  const { effort, click, field } = await userAtHome(page, '?project=staging');
  await click('link', 'Members');
  await click('button', 'Invite user');
  await field('Name').fill('grace');
  await field('Role').selectOption('deployer');
  await click('button', 'Create link');
  await expect(page.getByRole('dialog')).toContainText('/welcome');
  expect(effort).toEqual({ clicks: 3, fields: 2 });
});
