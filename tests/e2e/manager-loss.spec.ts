import { expect as baseExpect, chromium, test, type Browser, type Page } from '@playwright/test';

import type { FloatingIpView } from '@skep/contract';
import { mustCall } from '@skep/lab';

import { IMAGE, PASSWORD, docker, lab, swarm } from './swarm-lab.ts';

/** The console has a domain on a floating IP. The user signs in once, and the serving manager is lost in several ways. */
const expect = baseExpect.configure({ timeout: 60_000 });
const DOMAIN = 'skep.internal';
const MANAGERS = ['h1', 'h2', 'h3'];
const USER = `grace${String(process.pid)}`;
const CLOCK = 'i=0; while sleep 0.2; do i=$((i+1)); echo "tick $i"; done';

let browser: Browser;
let form: Page;
let logs: Page;

const api = (method: string, path: string, body?: object, host = 'h1') =>
  mustCall(lab.host(host).paths.apiSocket, { method, path: `/api/v1${path}`, body });

async function holder(): Promise<string> {
  const nodes = async () => ((await api('GET', '/proxy/floating-ip')) as { item: FloatingIpView }).item.nodes;
  await expect
    .poll(async () => (await nodes()).map(({ state }) => state).sort())
    .toEqual(['holding', 'standby', 'standby']);
  return (await nodes()).find(({ state }) => state === 'holding')?.name ?? '';
}

async function leader(): Promise<string> {
  return (
    /(\w+) Leader/.exec(
      await docker('h1', 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}'),
    )?.[1] ?? ''
  );
}

/** Opens a form with typed input and a log view, both served by `manager`. The log's task runs on another host. */
async function workOn(manager: string): Promise<void> {
  const flags = ['--name', 'ticker', '--stop-signal', 'KILL', '--constraint', `node.hostname!=${manager}`];
  await swarm('h1', 'service', 'create', '--detach', ...flags, IMAGE, 'sh', '-c', CLOCK);
  // The proxy selects the next manager for a browser that has no sticky cookie.
  await logs.goto('about:blank');
  const servingManager = async () => {
    await form.goto('about:blank');
    await form.context().clearCookies({ name: /^skep_/ });
    await form.goto(`https://${DOMAIN}/deploy`);
    return /via (h\d)/.exec(await form.getByText(/^\s*\(via/).innerText())?.[1];
  };
  await expect.poll(servingManager, { intervals: [100] }).toBe(manager);
  await form.getByLabel('Image', { exact: true }).fill(IMAGE);
  await form.getByLabel('Name', { exact: true }).fill('drafted');
  await logs.goto(`https://${DOMAIN}/logs?services=ticker`);
  await expect(logs.getByRole('banner')).toContainText(`via ${manager}`);
  await expect(logs.getByRole('log')).toContainText('tick');
}

async function lastTick(): Promise<number> {
  const ticks = (await logs.getByRole('log').innerText()).matchAll(/tick (\d+)/g);
  return Math.max(0, ...Array.from(ticks, ([, tick]) => Number(tick)));
}

/** Runs `fail`, and checks that the work continues on another manager. The times are reported, not asserted. */
async function expectFailover(manager: string, fail: () => Promise<void>, isSilent = true): Promise<void> {
  await fail();
  const startMs = performance.now();
  const report = (step: string) =>
    process.stdout.write(`    ${step} after ${((performance.now() - startMs) / 1000).toFixed(1)} s\n`);
  const appears = (text: string | RegExp) => form.getByText(text).first().waitFor({ timeout: 60_000 });
  if (isSilent) {
    await appears(new RegExp(`Manager ${manager} is not responding.*You stay signed in`));
    report('bar');
  }
  await appears(new RegExp(`via (?!${manager})h\\d`));
  report('another manager');
  const tick = await lastTick();
  await expect.poll(lastTick, { intervals: [200], timeout: 120_000 }).toBeGreaterThan(tick);
  report('log lines');
  await expect(form.getByRole('banner').getByRole('status')).toHaveText('Live');
  await form.getByRole('button', { name: /^Create and start/ }).click({ timeout: 60_000 });
  await expect(form.getByRole('link', { name: 'View service' })).toBeVisible();
  report('write');
}

function cutOff(host: string): Promise<void> {
  return lab.switch.partition(
    [host],
    ['client', ...lab.hosts.map(({ paths }) => paths.name).filter((name) => name !== host)],
  );
}

test.beforeAll(async ({ launchOptions }) => {
  const address = lab.host('h1').paths.address.replace(/\d+$/, '222');
  await api('POST', '/users', { name: USER, role: 'admin', password: PASSWORD });
  for (const name of MANAGERS) {
    await docker('h1', 'node', 'update', '--label-add', 'edge=true', name);
  }
  await api('PATCH', '/proxy', { consoleDomain: DOMAIN, nodeLabel: 'edge' });
  await swarm('h1', 'floating-ip', 'set', address);
  await holder();
  const args = [
    ...(launchOptions.args ?? []),
    `--host-resolver-rules=MAP ${DOMAIN} ${address}`,
    '--no-proxy-server',
  ];
  browser = await chromium.launch({ ...launchOptions, args });
  const context = await browser.newContext({
    ignoreHTTPSErrors: true,
    locale: 'en-US',
    reducedMotion: 'reduce',
  });
  [form, logs] = [await context.newPage(), await context.newPage()];
  await expect(() => form.goto(`https://${DOMAIN}/login`)).toPass();
  await form.getByLabel('Username').fill(USER);
  await form.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await form.getByRole('button', { name: 'Sign in' }).click();
  await expect(form.getByRole('navigation', { name: 'Main navigation' })).toBeVisible();
});

test.afterEach(async () => {
  await lab.switch.heal();
  for (const name of MANAGERS.filter((each) => !lab.host(each).isUp)) {
    await lab.start(name);
  }
  const managers = () =>
    docker('h1', 'node', 'ls', '--filter', 'role=manager', '--format', '{{.Status}} {{.ManagerStatus}}');
  await expect.poll(() => managers().catch(String)).toMatch(/^(Ready (Leader|Reachable)\n?){3}$/);
  // A test that fails may not have created both.
  await docker('h1', 'service', 'rm', 'ticker', 'drafted').catch(String);
});

test.afterAll(async () => {
  await browser.close();
  await api('DELETE', '/proxy/floating-ip');
  await api('PATCH', '/proxy', { consoleDomain: null, nodeLabel: null });
});

test('the process of the serving leader is killed', async () => {
  const manager = await leader();
  await workOn(manager);
  await expectFailover(manager, () => lab.host(manager).killManager(), false);
});

test('the serving manager is cut off silently, behind the proxy of another node', async () => {
  const [proxy, first] = [await holder(), await leader()];
  const manager = [first, ...MANAGERS].find((name) => name !== proxy) ?? '';
  await workOn(manager);
  await expectFailover(manager, () => cutOff(manager));
});

test('the serving manager is cut off silently, together with the floating IP', async () => {
  const manager = await holder();
  await workOn(manager);
  await expectFailover(manager, () => cutOff(manager));
});
