import { createRequire } from 'node:module';
import { join } from 'node:path';

import AxeBuilder from '@axe-core/playwright';
import { expect, test, type BrowserContext, type Page } from '@playwright/test';

import { testSize } from '@skep/kernel/testing';

import { CountingUser } from './counting-user.ts';
import { testDomains, testRouteTraffic } from './domains.ts';
import {
  IMAGE,
  PASSWORD,
  consoleUrl,
  createService,
  docker,
  lab,
  rowOf,
  setupUrl,
  tasksOf,
  typeInto,
} from './swarm-lab.ts';
import { testWorkflows } from './workflows.ts';

/** One serial scenario on a real three-manager swarm, from the setup link to a manager failure. */
test.describe.configure({ mode: 'serial' });

let context: BrowserContext;
let page: Page;

test.beforeAll(async ({ browser }) => {
  context = await browser.newContext({
    ignoreHTTPSErrors: true,
    viewport: { width: 1440, height: 900 },
    locale: 'en-US',
    // Without a GPU, the CPU draws every frame of an animation.
    reducedMotion: 'reduce',
  });
  page = await context.newPage();
});

test.afterAll(async () => {
  await context.close();
});

const open = (path: string) => page.goto(`${consoleUrl('h1')}${path}`);

test('the one-time link creates the administrator and signs in', async () => {
  const url = await setupUrl('h1');
  await page.goto(url);
  await page.getByLabel('Username').fill('admin');
  await page.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await page.getByRole('button', { name: 'Create and sign in' }).click();
  await expect(page.getByRole('navigation', { name: 'Main navigation' })).toBeVisible();

  const other = await context.browser()?.newContext({ ignoreHTTPSErrors: true });
  const second = await other?.newPage();
  await second?.goto(url);
  await expect(
    second?.getByText(/already has an administrator|has already been used/).first() ?? page.locator('x'),
  ).toBeVisible();
  await other?.close();
});

test('rejects a wrong password, then signs in again', async () => {
  await context.clearCookies();
  await page.goto(`${consoleUrl('h1')}/login`);
  await page.getByLabel('Username').fill('admin');
  await page.getByLabel('Password', { exact: true }).fill('not the password');
  await page.getByRole('button', { name: 'Sign in' }).click();
  await expect(page.getByText('Incorrect username or password.')).toBeVisible();
  await page.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await expect(page.getByRole('navigation', { name: 'Main navigation' })).toBeVisible();
});

test('lists the nodes of the cluster', async () => {
  await open('/nodes');
  for (const host of ['h1', 'h2', 'h3']) {
    await expect(page.getByRole('link', { name: host, exact: true })).toBeVisible();
  }
});

test('deploys a service from an image, and its task becomes healthy', async () => {
  await open('/deploy');
  await page.getByLabel('Image', { exact: true }).fill(IMAGE);
  await page.getByLabel('Name', { exact: true }).fill('hello');
  await page.getByText('Command and user').click();
  await page.getByLabel('Arguments').fill('sh -c "while :; do echo tick from $HOSTNAME; sleep 1; done"');
  await page.getByRole('button', { name: /^Create and start 1 task/ }).click();
  await expect(page.getByText('1 of 1 tasks healthy')).toBeVisible({ timeout: 30_000 });
  expect(await docker('h2', 'service', 'ls', '--filter', 'name=hello', '--format', '{{.Replicas}}')).toBe(
    '1/1',
  );
});

testDomains(() => page);

test('streams the logs of the service', async () => {
  await open('/service?name=hello&tab=logs');
  await expect(page.getByText(/tick from/).first()).toBeVisible({ timeout: 20_000 });
});

test('shows a change from another client without a reload', async () => {
  await open('/services');
  await expect(page.getByRole('link', { name: 'hello', exact: true })).toBeVisible();
  await docker('h3', 'service', 'scale', '--detach', 'hello=3');
  await expect(page.getByText('3/3').first()).toBeVisible({ timeout: 20_000 });
});

test('explains an unschedulable task', async () => {
  await createService('stuck', '--constraint', 'node.labels.zone==nowhere', IMAGE, 'sleep', '1000');
  await open('/service?name=stuck');
  await expect(page.getByText(/No node satisfies|constraint/i).first()).toBeVisible({ timeout: 15_000 });
});

test.describe('common user workflows', () => {
  testWorkflows(() => page);
});

/** The row below a service in the list, which explains why it is unhealthy. */
const causeOf = (name: string) => rowOf(page, name).locator('xpath=following-sibling::tr[1]');

test.describe('unhealthy services', () => {
  const PORTS = [8101, 8102, 8103, 8104, 8105];

  test.beforeAll(async () => {
    const script = 'echo INFO: begins; echo WARNING: nearly full; echo ERROR: cannot go on; exit 0';
    // A task's log is removed with it. At the default limit, that is five seconds after it has ended.
    await docker('h1', 'swarm', 'update', '--task-history-limit', '50');
    await Promise.all([
      createService('comes_and_goes', '--restart-delay', '1s', IMAGE, 'sh', '-c', script),
      createService('lacks_program', '--restart-delay', '1s', IMAGE, 'nosuchprogram'),
      createService('lacks_image', '--restart-delay', '1s', '10.88.0.250:5000/skep/nosuch:7'),
      createService(
        'many_ports',
        ...PORTS.flatMap((port) => ['--publish', `${String(port)}:80`]),
        IMAGE,
        'sleep',
        '900',
      ),
    ]);
  });

  test.afterAll(async () => {
    await docker('h1', 'service', 'rm', 'comes_and_goes', 'lacks_program', 'lacks_image', 'many_ports');
  });

  test('repeated exits with code 0 are shown steadily as a crash loop', async () => {
    await open('/services');
    const row = rowOf(page, 'comes_and_goes');
    await expect(row).toContainText('Crash loop 0/1', { timeout: 30_000 });
    await expect(causeOf('comes_and_goes')).toContainText(
      /Exited \d+ times since .*, most recently with code 0\./,
    );
    const seen = new Set<boolean>();
    for (let sample = 0; sample < 30; sample += 1) {
      seen.add((await row.textContent())?.includes('Crash loop 0/1') === true);
      await page.waitForTimeout(150);
    }
    expect([...seen]).toEqual([true]);
    await row.getByRole('link', { name: 'comes_and_goes' }).click();
    await page.getByRole('link', { name: 'Explain' }).first().click();
    await expect(page.getByRole('figure').first()).toContainText('ERROR: cannot go on');
  });

  test('explains a missing executable and a missing image', async () => {
    await open('/services');
    await expect(causeOf('lacks_program')).toContainText(
      'Executable nosuchprogram was not found in the image.',
    );
    await expect(causeOf('lacks_image')).toContainText(
      'Image 10.88.0.250:5000/skep/nosuch:7 was not found in 10.88.0.250:5000.',
    );
  });

  test('detects log levels and filters by them', async () => {
    await open('/service?name=comes_and_goes&tab=logs');
    const log = page.getByRole('log');
    await expect(log).toContainText('cannot go on');
    await expect(log).toContainText('nearly full');
    await page.getByRole('button', { name: /^Warnings/ }).click();
    await expect(log).not.toContainText('nearly full');
    await expect(log).toContainText('cannot go on');
  });

  test('the name of a service with many ports is not truncated, and fields keep every keystroke', async () => {
    await open('/services');
    const name = page.getByRole('link', { name: 'many_ports', exact: true });
    await expect(name).toBeVisible();
    const cell = page.locator('td', { has: name });
    const [text, cellBox] = [await name.boundingBox(), await cell.boundingBox()];
    expect((cellBox?.x ?? 0) + (cellBox?.width ?? 0)).toBeGreaterThanOrEqual(
      (text?.x ?? 0) + (text?.width ?? 1e9),
    );
    await typeInto(page.getByRole('searchbox'), 'many_ports');
    await expect(page.locator('tr[data-row]')).toHaveCount(1);
    await open('/deploy');
    await page.locator('summary', { hasText: 'Storage' }).click();
    await page.getByRole('button', { name: 'Add mount' }).click();
    await typeInto(page.getByLabel('Target of mount 1'), '/srv/data');
    await expect(page).toHaveURL(/\/deploy$/);
  });
});

testRouteTraffic(() => page);

// The console is a separate TypeScript project, so this module is loaded by path.
const allScreens = (await import(
  join(import.meta.dirname, '../../apps/console/test/browser/screens.ts')
)) as { SCREENS: string[] };

/** The console's own suite scans every screen. Here a few prove that the data of a real cluster renders. */
const SCREENS = testSize({
  gate: [
    '/',
    '/map',
    '/service?name={service}&tab=metrics',
    '/container?id={container}&node={host}',
    '/domains',
    '/events',
  ],
  soak: allScreens.SCREENS,
});

test('axe reports no violations on the screens of a real cluster', async () => {
  test.setTimeout(480_000);
  const tasks = await docker(
    'h1',
    'service',
    'ps',
    '--no-trunc',
    '--quiet',
    '--filter',
    'desired-state=running',
    'hello',
  );
  expect(tasks).not.toBe('');
  const containers = await docker('h1', 'ps', '--no-trunc', '--quiet');
  const names: Readonly<Record<string, string>> = {
    container: containers.split('\n')[0] ?? '',
    host: 'h1',
    network: 'ingress',
    volume: await docker('h1', 'volume', 'create'),
    service: 'hello',
    stack: 'blog',
    node: 'h1',
    task: tasks.split('\n')[0] ?? '',
  };
  const builder = createRequire(import.meta.url).resolve('@axe-core/playwright');
  const tab = await context.newPage();
  // The builder would transfer the 500 KB of axe twice for each screen.
  await tab.addInitScript({ path: createRequire(builder).resolve('axe-core/axe.min.js') });
  const found: string[] = [];
  for (const screen of SCREENS) {
    const path = screen.replace(/\{(\w+)\}/g, (_, key: string) => names[key] ?? '');
    await tab.goto(`${consoleUrl('h1')}${path}`);
    await expect(tab.getByRole('heading', { level: 1 })).toBeVisible();
    await expect(tab.getByRole('status').filter({ hasText: /^Live$/ })).toBeVisible();
    // The console has no iframes. Legacy mode skips the second page that axe opens for them, which halves the scan
    // time.
    const { violations } = await new AxeBuilder({ page: tab, axeSource: 'void 0' })
      .options({ resultTypes: ['violations'] })
      .setLegacyMode(true)
      .analyze();
    found.push(...violations.map(({ id, nodes }) => `${path}: ${id}: ${nodes[0]?.html ?? ''}`));
  }
  await tab.close();
  expect(found).toEqual([]);
});

test('uses French for a French browser', async ({ browser }) => {
  const other = await browser.newContext({
    ignoreHTTPSErrors: true,
    locale: 'fr-FR',
    storageState: await context.storageState({ indexedDB: false }),
  });
  const tab = await other.newPage();
  await tab.goto(`${consoleUrl('h1')}/nodes`);
  await expect(tab.getByRole('heading', { level: 1 })).toHaveText(/Nœuds/);
  await other.close();
});

test('a shell on another node survives navigation and a manager restart', async () => {
  const { name = '' } = (await tasksOf('hello')).find(({ host }) => host !== 'h1') ?? {};
  await open('/');
  const user = new CountingUser(page);
  await user.click(page.getByRole('table').getByRole('link', { name: 'hello', exact: true }));
  await user.click(page.getByRole('button', { name: `Shell in ${name}`, exact: true }));
  expect(user.effort).toEqual({ clicks: 2, fields: 0 });
  const dock = page.getByRole('region', { name: 'Dock' });
  const screen = dock.locator('.xterm-rows');
  await expect(dock.getByRole('status').filter({ hasText: /^Connected on h[234]$/ })).toBeVisible();
  await page.keyboard.type('x=kept; echo $x-$x\n');
  await expect(screen).toContainText('kept-kept');
  await user.goTo('Infrastructure', 'Nodes');
  await expect(screen).toContainText('kept-kept');

  await lab.host('h1').killManager();
  await expect(dock.getByRole('status').filter({ hasText: 'Reconnected on' })).toBeVisible({
    timeout: 60_000,
  });
  await dock.locator('[data-terminal] textarea').focus();
  await page.keyboard.type('echo still-$x\n');
  await expect(screen).toContainText('still-kept');
  await page.keyboard.type('exit\n');
  await expect(dock.getByText('Exited (0)')).toBeVisible();
  await dock.getByRole('button', { name: 'Close tab' }).click();
  await expect(dock).toBeHidden();
});

test('after a manager failure, the page links to another manager, which takes over', async () => {
  await open('/services');
  await expect(page.getByRole('link', { name: 'hello', exact: true })).toBeVisible();
  await lab.crash('h1');
  try {
    const link = page.getByRole('link', { name: /h[23]/ }).first();
    await expect(link).toBeVisible({ timeout: 45_000 });
    await expect(page.getByRole('link', { name: 'hello', exact: true })).toBeVisible();
    await page.goto(`${consoleUrl('h2')}/login`);
    await page.getByLabel('Username').fill('admin');
    await page.getByLabel('Password', { exact: true }).fill(PASSWORD);
    await page.getByRole('button', { name: 'Sign in' }).click();
    // Sign-in waits for the next leader, and navigating earlier would cancel it.
    await expect(page.getByRole('navigation', { name: 'Main navigation' })).toBeVisible();
    await page.goto(`${consoleUrl('h2')}/services`);
    await expect(page.getByRole('link', { name: 'hello', exact: true })).toBeVisible();
    await docker('h2', 'service', 'scale', '--detach', 'hello=2');
    await expect(rowOf(page, 'hello')).toContainText('2/2', { timeout: 30_000 });
  } finally {
    await lab.start('h1');
  }
});
