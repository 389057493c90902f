import type { Page, Request, WebSocket } from '@playwright/test';

import type { Task } from '@skep/model';

import type { FakeManager } from '../fake-manager/server.ts';
import { expect, openLive, signIn, test } from './fixture.ts';
import { takeRenders, tickClock, trackRenders } from './render-tracker.ts';

/**
 * Measures the cost of one busy second: 500 changes among 1,000 tasks, in 25 messages. The tests count bytes and
 * renders instead of time, so they identify a component that subscribes to more than it shows.
 */
test.use({ scenario: 'big' });

const MESSAGES = 25;
const CHANGES_EACH = 20;
/** A delta carries only the changed columns, not the entire task or list. */
const BYTES_PER_CHANGE = 1_024;
/** One commit for the message, and up to two for cascading state updates. */
const COMMITS_PER_MESSAGE = 3;
/** A page has settled if it renders nothing for this long. */
const QUIET_MS = 500;

interface Burst {
  readonly messages: readonly string[];
  /** Tasks that changed. */
  readonly tasks: readonly Task[];
}

const isChange = (text: string | Buffer) => text.includes('"t":"delta"');

/** Opens a page with render tracking and returns its stream socket. */
async function openTracked(page: Page, path: string): Promise<WebSocket> {
  await trackRenders(page);
  const opened = page.waitForEvent('websocket');
  const requests = new Set<Request>();
  page.on('request', (request) => {
    // The findings are polled continuously.
    if (!request.url().includes('unless=')) {
      requests.add(request);
    }
  });
  page.on('requestfinished', (request) => requests.delete(request));
  page.on('requestfailed', (request) => requests.delete(request));
  await openLive(page, path);
  // Lazy panels and their requests also cause renders. On a busy machine, they start after `networkidle`.
  await expect
    .poll(
      async () => {
        const before = requests.size;
        const { regions } = await takeRenders(page, QUIET_MS);
        return { regions, requests: before + requests.size };
      },
      { timeout: 120_000 },
    )
    .toEqual({ regions: [], requests: 0 });
  return opened;
}

/** Toggles the health of the matching tasks. Each message is sent after the previous one has arrived. */
async function sendBurst(
  manager: FakeManager,
  socket: WebSocket,
  matches: (task: Task) => boolean,
): Promise<Burst> {
  const messages: string[] = [];
  const record = ({ payload }: { readonly payload: string | Buffer }) => {
    if (isChange(payload)) {
      messages.push(payload.toString());
    }
  };
  socket.on('framereceived', record);
  const ids = manager.world.view
    .list('task')
    .filter((task) => task.status.state === 'running' && matches(task))
    .map(({ id }) => id);
  // Toggling a task twice in one message would cancel out.
  const count = Math.min(CHANGES_EACH, ids.length);
  const changed = new Set<string>();
  for (let round = 0; round < MESSAGES; round += 1) {
    const arrived = socket.waitForEvent('framereceived', ({ payload }) => isChange(payload));
    manager.world.changeInBatches((tx) => {
      for (let index = 0; index < count; index += 1) {
        const id = ids[(round * count + index) % ids.length] ?? '';
        const status = tx.get('task', id)?.status;
        if (status !== undefined) {
          const health = status.container?.health === 'starting' ? 'healthy' : 'starting';
          tx.patch('task', id, {
            status: { ...status, container: { ...status.container, health } },
          });
          changed.add(id);
        }
      }
    });
    await arrived;
  }
  socket.off('framereceived', record);
  return { messages, tasks: manager.world.view.list('task').filter(({ id }) => changed.has(id)) };
}

function expectWithinBudget({ messages }: Burst, commits: number): void {
  // Background activity can add a few messages.
  expect(messages.length).toBeLessThan(MESSAGES * 2);
  const bytes = messages.reduce((sum, text) => sum + text.length, 0);
  expect(bytes / (MESSAGES * CHANGES_EACH)).toBeLessThan(BYTES_PER_CHANGE);
  expect(commits).toBeLessThanOrEqual(messages.length * COMMITS_PER_MESSAGE);
}

const sorted = (names: Iterable<string | undefined>) => [...new Set(names)].toSorted();

test.beforeEach(async ({ context, manager }) => {
  await signIn(context, manager);
});

test('the service list rerenders only the rows whose tasks changed', async ({ page, manager }) => {
  const socket = await openTracked(page, '/services');
  await expect(page.locator('tr[data-row]')).toHaveCount(100);
  const selected = new Set(
    manager.world.view
      .list('service')
      .slice(0, 20)
      .map(({ id }) => id),
  );
  await takeRenders(page);
  const burst = await sendBurst(manager, socket, ({ serviceId }) => selected.has(serviceId));
  const { commits, regions } = await takeRenders(page);
  expectWithinBudget(burst, commits);
  expect(commits).toBeGreaterThan(0);
  expect(sorted(regions.filter((place) => place !== 'page'))).toEqual(
    sorted(burst.tasks.map(({ serviceId }) => serviceId)),
  );
});

test('the service list renders only the visible rows while the filter has the focus', async ({ page }) => {
  await openTracked(page, '/services');
  const rows = page.locator('tr[data-row]');
  await expect(rows).toHaveCount(100);
  await page.keyboard.press('/');
  await expect.poll(() => rows.count()).toBeLessThan(40);

  // A keystroke changes the URL, which must not rerender the rows that still match.
  await takeRenders(page);
  await page.keyboard.press('a');
  await expect(page).toHaveURL(/q=a$/);
  expect((await takeRenders(page, QUIET_MS)).regions).toEqual(['page']);

  await page.locator('main').evaluate((main) => main.scrollTo(0, main.scrollHeight));
  await expect(rows).toHaveCount(100);
  await page.locator('main').evaluate((main) => main.scrollTo(0, 0));
  await expect.poll(() => rows.count()).toBeLessThan(40);
  // The browser's search needs all rows.
  await page.keyboard.press('Tab');
  await expect(rows).toHaveCount(100);

  // The rows are current when the focus leaves the filter, before any later task can run.
  const filter = page.getByRole('searchbox');
  await filter.focus();
  await filter.evaluate((field) => {
    const leave = () => {
      field.blur();
      queueMicrotask(() => {
        field.dataset['rows'] = String(document.querySelectorAll('tr[data-row]').length);
      });
    };
    window.addEventListener('input', leave, { once: true });
  });
  await filter.fill('no-such-service');
  await expect(filter).toHaveAttribute('data-rows', '0');
});

test('a key in the filter of the task table rerenders no row that still matches', async ({ page }) => {
  await openTracked(page, '/map?view=table');
  await page.keyboard.press('/');
  await takeRenders(page, QUIET_MS);
  await page.keyboard.press('a');
  await expect(page).toHaveURL(/q=a$/);
  expect((await takeRenders(page, QUIET_MS)).regions).toEqual(['page']);
});

test('the clock rerenders only the rows whose text changes', async ({ page }) => {
  const hoursMs = 3 * 3_600_000;
  for (const path of ['/', '/services']) {
    await openTracked(page, path);
    await tickClock(page, hoursMs);
    await expect(page.locator('tr[data-row] time').first()).toHaveText(/^3\sh ago$/);
    await takeRenders(page, QUIET_MS);
    await tickClock(page, hoursMs + 60_000);
    expect((await takeRenders(page, QUIET_MS)).regions.filter((place) => place !== 'page')).toEqual([]);
  }
});

test('long lists do not animate their starting tasks', async ({ page, manager }) => {
  for (const path of ['/services', '/map']) {
    const socket = await openTracked(page, path);
    await sendBurst(manager, socket, ({ status }) => status.container?.health !== 'starting');
    const pulsing = page.locator(':is([data-row], [data-task]) .animate-pulse-soft');
    await expect(pulsing.first()).toHaveCSS('animation-name', 'none');
  }
  await expect(page.locator('li > [data-glyph=starting]').first()).toHaveCSS('animation-name', 'none');
});

test('the map rerenders only the nodes whose tasks changed', async ({ page, manager }) => {
  const socket = await openTracked(page, '/map');
  await expect(page.locator('a[data-task]')).toHaveCount(1_000);
  const nodes = manager.world.view.list('node');
  const selected = new Set(nodes.slice(0, 10).map(({ id }) => id));
  await takeRenders(page);
  const burst = await sendBurst(manager, socket, ({ nodeId }) => selected.has(nodeId ?? ''));
  const { commits, regions } = await takeRenders(page);
  expectWithinBudget(burst, commits);
  expect(commits).toBeGreaterThan(0);
  const nameOf = (id: string | undefined) => nodes.find((node) => node.id === id)?.description?.hostname;
  expect(sorted(regions.filter((place) => place !== 'page'))).toEqual(
    sorted(burst.tasks.map(({ nodeId }) => nameOf(nodeId))),
  );
});

test('a service page rerenders only for its own tasks', async ({ page, manager }) => {
  const [service] = manager.world.view.list('service');
  const socket = await openTracked(page, `/service?name=${service?.spec.name ?? ''}`);
  await expect(page.getByText('Tasks by slot')).toBeVisible();
  await takeRenders(page);
  const others = await sendBurst(manager, socket, ({ serviceId }) => serviceId !== service?.id);
  const { commits, regions } = await takeRenders(page);
  expectWithinBudget(others, commits);
  expect(regions).toEqual([]);

  await sendBurst(manager, socket, ({ serviceId }) => serviceId === service?.id);
  expect((await takeRenders(page)).regions).toEqual(['page']);
});

/** Apart from the initial snapshot, a page's cost must not grow with the cluster. */
test.describe('with 1,200 services and 4,000 tasks', () => {
  test.use({ scenario: 'crowd' });

  test('the map renders only the tiles near the viewport', async ({ page, faults }) => {
    const sent: number[] = [];
    page.on('websocket', (socket) => {
      socket.on('framereceived', ({ payload }) => sent.push(payload.length));
    });
    await openLive(page, '/map');
    await expect(page.locator('[data-node]')).toHaveCount(100);
    const tiles = page.locator('a[data-task]');
    await expect(page.locator('[data-node="manager-1"] a[data-task]')).toHaveCount(40);
    expect(await tiles.count()).toBeLessThan(2_400);
    expect(sent.reduce((sum, length) => sum + length, 0) / 5_200).toBeLessThan(600);

    // Placeholders reserve the space of unrendered tiles, so the page height is stable.
    const lengthOf = () => page.locator('main').evaluate((main) => main.scrollHeight);
    const before = await lengthOf();
    const last = page.locator('[data-node]').last();
    await last.scrollIntoViewIfNeeded();
    await expect(last.locator('a[data-task]')).toHaveCount(40);
    await expect(page.locator('[data-node="manager-1"] a[data-task]')).toHaveCount(0);
    expect(await tiles.count()).toBeLessThan(2_400);
    expect(Math.abs((await lengthOf()) - before) / before).toBeLessThan(0.1);

    // The filter also counts unrendered tiles.
    await page.getByRole('searchbox').fill('service:app0001_web');
    await expect(page.getByText('3 of 4,000')).toBeVisible();
    expect(faults).toEqual([]);
  });

  test('a task change rerenders one row of the service and stack lists', async ({ page, manager }) => {
    const [first] = manager.world.view.list('service');
    const name = first?.spec.name ?? '';
    for (const [path, row] of [
      [`/services?q=${name}`, first?.id],
      ['/', name.split('_')[0]],
    ] as const) {
      const socket = await openTracked(page, path);
      await expect(page.locator(`tr[data-row="${row ?? ''}"]`)).toBeVisible();
      const mounted = await page
        .locator('tr[data-row]')
        .evaluateAll((rows) => rows.map(({ dataset }) => dataset['row']));
      expect(mounted.length).toBeLessThan(100);
      const stable = mounted.slice(0, Math.max(1, mounted.length - 1));
      await takeRenders(page);
      const burst = await sendBurst(manager, socket, ({ serviceId }) => serviceId === first?.id);
      const { commits, regions } = await takeRenders(page);
      expect(commits).toBeLessThanOrEqual(burst.messages.length * COMMITS_PER_MESSAGE);
      // When the row loses the note of its finding, one more row fits into the rendered range and mounts.
      const rows = regions.filter((place) => place !== 'page');
      expect(rows.filter((each) => stable.includes(each))).toEqual([row]);
      expect(rows.length).toBeLessThanOrEqual(2);
    }
  });

  test('a phone renders the first cards, and more on scroll', async ({ page }) => {
    await page.setViewportSize({ width: 390, height: 860 });
    await openLive(page, '/services');
    const cards = page.getByRole('list', { name: 'Services' }).locator('> li');
    await expect(cards.first()).toBeVisible();
    const count = await cards.count();
    expect(count).toBeLessThan(200);
    await cards.last().scrollIntoViewIfNeeded();
    await expect.poll(() => cards.count()).toBeGreaterThan(count);
    expect(await cards.count()).toBeLessThan(400);
  });
});
