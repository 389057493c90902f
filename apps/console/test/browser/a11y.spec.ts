import { readdirSync } from 'node:fs';

import type { Page } from '@playwright/test';

import { testSize } from '@skep/kernel/testing';

import { startFakeManager } from '../fake-manager/server.ts';
import { axeViolations } from './axe.ts';
import { OUT, actionsOf, chooseAction, expect, openLive, signIn, test } from './fixture.ts';
import { SCREENS } from './screens.ts';

test.use({ scenario: 'trouble', hasPast: true });

/** Screens of failing services and missing pages. */
const ERROR_SCREENS = ['/service?name=shop_search', '/service?name=nowhere', '/nothing-here'];

const WIDTHS = [1440, 390];
const HEIGHT = 860;

type Theme = 'dark' | 'light';

async function setTheme(page: Page, theme: Theme): Promise<void> {
  await page.emulateMedia({ colorScheme: theme });
  await expect(page.locator('html')).toHaveAttribute('data-theme', theme);
}

/** The Next.js router, as exposed on `window`. */
interface NextWindow {
  readonly next: { readonly router: { readonly push: (path: string) => void } };
}

/** Navigates on the client, because a full page load takes as long as the scan. */
async function navigate(page: Page, path: string): Promise<void> {
  await Promise.all([
    page.waitForURL(({ pathname, search }) => `${pathname}${search}` === path, { timeout: 20_000 }),
    page.evaluate((to) => {
      (window as unknown as NextWindow).next.router.push(to);
    }, path),
  ]);
  await page.locator('main h1').waitFor();
}

async function closeDialog(page: Page): Promise<void> {
  await page.keyboard.press('Escape');
  await expect(page.getByRole('dialog')).toHaveCount(0);
}

/** Waits for the skeletons to disappear. If a request never completes, the loading state is scanned instead. */
async function waitForContent(page: Page): Promise<void> {
  const skeleton = page.locator('main .skeleton').first();
  await skeleton.waitFor({ state: 'detached', timeout: 5_000 }).catch(() => undefined);
}

/** Checks that the page fits its window at each width, and leaves it at the width `current`. */
async function overflows(page: Page, current: number): Promise<string[]> {
  const found: string[] = [];
  for (const width of [...WIDTHS.filter((other) => other !== current), current]) {
    await page.setViewportSize({ width, height: HEIGHT });
    const excess = await page.evaluate(() => document.documentElement.scrollWidth - window.innerWidth);
    if (excess > 0) {
      found.push(`the page is ${String(excess)} px wider than its window of ${String(width)} px`);
    }
  }
  return found;
}

test('the screen list covers every built page', () => {
  const built = readdirSync(OUT, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.html') && !/(^|\/)_?(404|not-found)\.html$/.test(name))
    .map((name) => `/${name.replace(/(^index)?\.html$/, '')}`);
  const seen = new Set(SCREENS.map((screen) => screen.replace(/\?.*/, '')));
  // The last test covers three of these public pages, and sso.spec.ts the two under /login.
  expect(built.filter((path) => !seen.has(path)).sort()).toEqual([
    '/login',
    '/login/cli',
    '/login/sso',
    '/setup',
    '/welcome',
  ]);
});

/** Text depends on the language, colours on the theme, and layout on both language and width. */
const VARIANTS = [
  { locale: 'en-GB', width: 1440, theme: 'dark' },
  { locale: 'en-GB', width: 390, theme: 'light' },
  { locale: 'fr-FR', width: 1440, theme: 'light' },
  { locale: 'fr-FR', width: 390, theme: 'dark' },
] as const;

const ALL = [...SCREENS, ...ERROR_SCREENS];

/** The screens in groups, one per variant. Neighbouring screens, such as the tabs of a page, are in different groups. */
const GROUPS = VARIANTS.map((_, group) => ALL.filter((_screen, index) => index % VARIANTS.length === group));

/** The gate scans every screen in one variant, the soak run in all of them. */
const CASES = VARIANTS.flatMap((variant, index) => {
  const cases = GROUPS.map((screens, group) => ({ ...variant, group, screens }));
  return testSize({ gate: cases.filter(({ group }) => group === index), soak: cases });
});

for (const { theme, locale, width, group, screens } of CASES) {
  test.describe(() => {
    test.use({ locale });

    test(`axe reports no violations: ${locale}, ${String(width)} px, ${theme}, group ${String(group + 1)}`, async ({
      context,
      page,
      manager,
    }) => {
      await page.emulateMedia({ colorScheme: theme, reducedMotion: 'reduce' });
      await page.setViewportSize({ width, height: HEIGHT });
      await signIn(context, manager);
      const task = manager.world.view.list('task').find(({ status }) => status.state === 'running');
      expect(task).toBeDefined();
      const { items } = await manager.admin.call('listContainers', { query: { name: '=pg' } });
      const names: Readonly<Record<string, string>> = {
        container: items[0]?.id ?? '',
        host: 'worker-1',
        network: 'shop_default',
        volume: 'pgdata',
        service: 'shop_web',
        stack: 'shop',
        node: 'manager-1',
        task: task?.id ?? '',
      };
      const found: string[] = [];
      for (const [index, screen] of screens.entries()) {
        const path = screen.replace(/\{(\w+)\}/g, (_, key: string) => names[key] ?? '');
        if (path === '/nothing-here') {
          await page.goto(path);
          await page.locator('h1').waitFor();
        } else if (index === 0) {
          await openLive(page, path);
        } else {
          await navigate(page, path);
        }
        await waitForContent(page);
        await page.waitForTimeout(250);
        await expect(page.locator('html')).toHaveAttribute('data-theme', theme);
        const faults = [...(await axeViolations(page)), ...(await overflows(page, width))];
        found.push(...faults.map((fault) => `${path}: ${fault}`));
      }
      expect(found.join('\n')).toBe('');
    });
  });
}

test('axe reports no violations in dialogs, menus and public pages', async ({
  context,
  page,
  manager,
  faults,
}) => {
  await page.emulateMedia({ colorScheme: 'dark', reducedMotion: 'reduce' });
  const found: string[] = [];
  let scans = 0;
  // The gate alternates between the themes.
  const check = async (name: string) => {
    await page.waitForTimeout(300);
    scans += 1;
    const themes = testSize<Theme[]>({ gate: [scans % 4 < 2 ? 'dark' : 'light'], soak: ['dark', 'light'] });
    for (const theme of themes) {
      await setTheme(page, theme);
      found.push(...(await axeViolations(page)).map((fault) => `${name}, ${theme}: ${fault}`));
    }
  };
  const fresh = await startFakeManager({ scenario: 'calm', root: OUT, isSetUp: false });
  await page.goto(`${fresh.url}/setup#token=SKEPSET-1`);
  await page.getByLabel('Username').waitFor();
  await check('setup');
  await fresh.stop();
  await page.goto('/login');
  await page.getByLabel('Username').waitFor();
  await check('login');
  await page.goto('/welcome#token=SKEPPWD-1&name=ada');
  await page.getByText('Your username is ada').waitFor();
  await check('welcome');
  await signIn(context, manager);
  await openLive(page, '/service?name=shop_web');
  await chooseAction(page, /^Scale/);
  await page.getByRole('button', { name: 'Increase replicas' }).click();
  // The plan arrives after 250 ms, which would race with the scan.
  await page
    .getByRole('dialog')
    .getByText(/tasks? starts?/)
    .first()
    .waitFor();
  await check('scale');
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Discard' }).click();
  await expect(actionsOf(page)).toBeFocused();
  await page.getByRole('button', { name: 'Deploy new image' }).click();
  await page.getByRole('combobox', { name: 'Image' }).fill('registry.example.net/shop/web:9');
  await page
    .getByText(/tasks restart/)
    .first()
    .waitFor();
  await check('new image');
  await page.keyboard.press('Escape');
  await check('discard prompt');
  await page.getByRole('button', { name: 'Discard' }).click();
  await page.getByRole('button', { name: 'Actions for shop_web' }).click();
  await check('menu');
  await page.getByRole('menuitem', { name: 'Pull again' }).click();
  await page.getByRole('dialog').waitFor();
  await page.keyboard.press('Escape');
  await expect(page.getByRole('button', { name: 'Actions for shop_web' })).toBeFocused();
  await navigate(page, '/stack?name=shop&tab=revisions');
  await page.getByRole('button', { name: 'Roll back to revision 1' }).click();
  await page
    .getByRole('dialog')
    .getByText(/tasks restart/)
    .first()
    .waitFor();
  await check('roll back a stack');
  await closeDialog(page);
  await navigate(page, '/services');
  await page.getByRole('searchbox').fill('state:');
  await page.getByRole('option').first().waitFor();
  await page.keyboard.press('ArrowDown');
  await check('suggestions');
  await navigate(page, '/secrets');
  await page.getByRole('button', { name: 'Create secret' }).click();
  await page.getByRole('dialog').waitFor();
  await check('create secret');
  for (const [path, button] of [
    ['access/users', 'Invite user'],
    ['access/roles', 'Edit'],
    ['containers', 'Prune'],
    ['images', 'Pull image'],
    ['volume?name=old-uploads&node=worker-1', 'Remove'],
    ['settings/cluster', 'Edit'],
    ['settings/cluster', 'Show tokens'],
    ['settings/registries', 'Add credentials'],
    ['settings/backups', 'Edit'],
    ['settings/notifications', 'Add channel'],
    ['settings/upgrade', 'Upgrade cluster'],
  ] as const) {
    await closeDialog(page);
    await navigate(page, `/${path}`);
    await page.getByRole('button', { name: button, exact: true }).click();
    await page.getByRole('dialog').waitFor();
    await check(button);
  }
  await closeDialog(page);
  await navigate(page, '/settings/managers');
  await page.getByRole('button', { name: 'How to recover from quorum loss' }).click();
  await page.getByText('swarm init --force-new-cluster').waitFor();
  await check('disaster recovery');
  expect(found.join('\n')).toBe('');
  expect(faults).toEqual([]);
});
