import type { Page } from '@playwright/test';

import { GitServer } from '@skep/controlplane/testing';

import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { createProject } from './project-setup.ts';

const field = (page: Page, name: string) => page.getByLabel(name, { exact: true });
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).last().click();

test.beforeEach(({ context, manager }) => signIn(context, manager));

test('an error appears at its field until the field changes', async ({ page, faults }) => {
  await openLive(page, '/networks');
  await press(page, 'Create network');
  await field(page, 'Name').fill('bad name!');
  await press(page, 'Create');
  await expect(field(page, 'Name')).toHaveAttribute('aria-invalid', 'true');
  await expect(field(page, 'Name')).toBeFocused();

  await field(page, 'Name').fill('extra');
  await expect(page.getByRole('dialog').getByRole('alert')).toHaveCount(0);
  await field(page, 'Subnet').fill('10.0.0.0/16');
  await press(page, 'Create');
  await expect(field(page, 'Subnet')).toHaveAccessibleDescription(
    /overlaps 10\.0\.\d+\.0\/24 of network \w+/,
  );
  await expect(page.getByRole('dialog').getByRole('alert')).toHaveCount(1);
  expect(await axeViolations(page)).toEqual([]);
  expect(faults).toEqual([]);
});

test('a mistyped branch, path or repository names its field and the fix', async ({ page, faults }) => {
  const server = await new GitServer().start();
  try {
    server.commit({ 'compose.yaml': 'services:\n  web: {image: nginx}\n' }, 'Add the stack');
    await openLive(page, '/stacks/new?way=git');
    await field(page, 'Stack name').fill('site');
    for (const [label, wrong, right, message] of [
      ['Repository URL', `${server.address()}x`, server.address(), /repository not found/],
      ['Branch, tag or commit', 'mian', 'main', /no branch or tag mian; did you mean main\?/],
      ['Compose files', 'compose.yml', '', /no Compose file compose\.yml; check the branch/],
    ] as const) {
      await field(page, label).fill(wrong);
      await press(page, 'Show plan');
      await expect(field(page, label)).toHaveAccessibleDescription(message);
      await field(page, label).fill(right);
    }
    await expect(page.getByText('no longer exists')).toHaveCount(0);
  } finally {
    server.stop();
  }
  expect(faults).toEqual([]);
});

test('a recommended flag becomes its checkbox, a command a link, and an ID a name', async ({
  page,
  manager,
  faults,
}) => {
  await openLive(page, '/networks');
  const detail = `${manager.world.node('worker-1').id} has no IPv6; add --ipv6, or run "swarm node drain worker-1"`;
  await page.route('**/api/v1/networks*', (route) =>
    route.fulfill({ status: 412, json: { code: 'failed_precondition', detail } }),
  );
  await press(page, 'Create network');
  await press(page, 'Create');
  const alert = page.getByRole('dialog').getByRole('alert');
  await expect(alert).toHaveText(
    /^worker-1 has no IPv6; add “[^”]*IPv6[^”]*”, or use Node worker-1 › Drain$/,
  );
  await alert.getByRole('link').click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('worker-1');
  expect(faults).toEqual([]);
});

test('one dialog invites a user to a project', async ({ page, manager, faults }) => {
  await createProject(manager, 'staging');
  await openLive(page, '/project?name=staging');
  await press(page, 'Invite user');
  await field(page, 'Name').fill('grace');
  await field(page, 'Role').selectOption('deployer');
  await press(page, 'Create link');
  await expect(page.getByRole('dialog')).toContainText('/welcome');
  await page.getByRole('dialog').getByRole('button').last().click();
  await expect(page.getByRole('list', { name: 'Role bindings' })).toContainText(/grace.*Deployer/i);
  expect(faults).toEqual([]);
});
