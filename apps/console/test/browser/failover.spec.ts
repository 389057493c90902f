import { axeViolations } from './axe.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.beforeEach(({ context, manager }) => signIn(context, manager));

test('fails over disconnected and held nodes, and marks one as powered off', async ({
  page,
  manager: { world },
  faults,
}) => {
  world.changeInBatches((tx) => {
    for (const name of ['worker-1', 'worker-2', 'worker-3', 'worker-4']) {
      const { id, status } = world.node(name);
      const changes =
        name === 'worker-1'
          ? ({ state: 'disconnected' } as const)
          : ({ state: 'down', isHeld: true } as const);
      tx.patch('node', id, { status: { ...status, ...changes, sinceMs: world.nowMs } });
    }
  });
  const dialog = page.getByRole('dialog');
  const choose = async (node: string, action: string) => {
    await page.getByRole('button', { name: new RegExp(`^Actions.*${node}`) }).click();
    await page.getByRole('menuitem', { name: action }).click();
  };
  await openLive(page, '/');
  await expect(page.locator('li[data-finding="node.disconnected"]')).toContainText('worker-1');
  await expect(page.getByText('Failover is on hold for 3 of 7 nodes')).toBeVisible();

  await openLive(page, '/node?name=worker-1');
  await expect(page.getByText('It will be marked as down at')).toBeVisible();
  await choose('worker-1', 'Fail over');
  await dialog.getByRole('button', { name: 'Fail over' }).click();
  await expect(page.getByText('manual failover')).toBeVisible();

  await openLive(page, '/nodes');
  await expect(page.getByText('Failover is on hold for 3 of 7 nodes')).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Fail over all' }).click();
  await dialog.getByRole('button', { name: 'Fail over' }).click();
  await expect(page.getByText('on hold')).toHaveCount(0);

  await choose('worker-2', 'Mark as powered off');
  await expect(dialog.getByRole('button', { name: 'Mark as powered off' })).toBeDisabled();
  await dialog.getByRole('checkbox').check();
  await dialog.getByRole('button', { name: 'Mark as powered off' }).click();
  await expect(page.getByText('Node worker-2 is confirmed as powered off.')).toBeVisible();
  expect(faults).toEqual([]);
});

test('saves only the failover settings that were edited', async ({ page, manager }) => {
  await openLive(page, '/settings/cluster');
  await page.getByRole('button', { name: 'Edit failover' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Failover hold').fill('25h');
  await expect(dialog.getByRole('button', { name: 'Save' })).toBeDisabled();
  await dialog.getByLabel('Failover hold').fill('90s');
  await dialog.getByLabel('Network volume failover').check();
  await dialog.getByRole('button', { name: 'Save' }).click();
  await expect(page.getByText('On: two tasks may write to one volume')).toBeVisible();
  expect(manager.world.view.cluster()?.failover).toEqual({ holdTimeoutMs: 90_000, networkVolumes: true });
});

test('the dialogs to demote and remove a manager predict the loss of quorum', async ({
  page,
  manager: { world },
}) => {
  world.changeInBatches((tx) => {
    const { id, manager } = world.node('manager-3');
    tx.patch(
      'node',
      id,
      manager === undefined ? {} : { manager: { ...manager, reachability: 'unreachable' } },
    );
  });
  const dialog = page.getByRole('dialog');
  const choose = async (node: string, action: string) => {
    await page.getByRole('button', { name: `Actions for ${node}` }).click();
    await page.getByRole('menuitem', { name: action }).click();
  };
  await openLive(page, '/nodes');
  for (const action of ['Demote', 'Remove']) {
    await choose('manager-2', action);
    await expect(dialog).toContainText('only 1 of the remaining 2 managers would be reachable');
    await expect(dialog.getByRole('button', { name: action })).toBeDisabled();
    await dialog.getByRole('button', { name: 'Cancel' }).click();
  }
  await choose('manager-3', 'Remove');
  await expect(dialog).toContainText('Managers: 3 → 2');
  await dialog.getByLabel('Force removal').check();
  await expect(dialog.getByRole('button', { name: 'Remove' })).toBeEnabled();
});
