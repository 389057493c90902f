import { execFileSync } from 'node:child_process';

import { SESSION_LEVEL, SESSION_LEVEL_LABEL } from '@skep/model';

import type { FakeManager } from '../fake-manager/server.ts';
import { axeViolations } from './axe.ts';
import { WRONG_DNS, stubDomains } from './domain-responses.ts';
import { expect, openLive, signIn, test } from './fixture.ts';

test.use({ scenario: 'empty' });

test.beforeEach(async ({ context, manager, faults }) => {
  expect(faults).toEqual([]);
  await signIn(context, manager);
});

async function createShop(
  manager: FakeManager,
  labels: Record<string, string>,
): Promise<{ id: string; name: string }> {
  const { item } = await manager.admin.call('createService', {
    body: {
      name: 'shop',
      labels,
      task: { container: { image: 'nginx:1.30' } },
      mode: { type: 'replicated', replicas: 2 },
    },
  });
  return { id: item.id, name: 'shop' };
}

test('the service form edits routes, and shows each error at its field', async ({ page, manager }) => {
  await createShop(manager, { 'skep.domain': 'shop.test', 'skep.domain.sticky': 'true', team: 'a' });
  await openLive(page, '/deploy?service=shop');
  await expect(page.getByLabel('Domains of route 1')).toHaveValue('shop.test');
  await expect(page.getByLabel('Labels', { exact: true })).toHaveValue('team=a');
  await page.getByRole('button', { name: 'Add route' }).click();
  const second = page.getByLabel('Domains of route 2');
  await page.getByLabel('Container port of route 2').fill('9000');
  await expect(second).toHaveAccessibleDescription('Enter a domain, or remove the route.');
  await second.pressSequentially('https://shop.test');
  await expect(second).toHaveAccessibleDescription(/remove the scheme/);
  await second.fill('shop.test/api');
  await page.locator('summary', { hasText: 'Options (1 set)' }).click();
  await page.getByRole('checkbox', { name: 'Sticky sessions' }).uncheck();
  const timeout = page.getByRole('textbox', { name: 'Response timeout' });
  await timeout.fill('25h');
  await expect(timeout).toHaveAccessibleDescription(/from 1ms to 24h/);
  expect(await axeViolations(page)).toEqual([]);
  await timeout.fill('5m');
  const headers = page.getByRole('textbox', { name: 'Set response headers' });
  await headers.fill('Content-Length: 1');
  await expect(headers).toHaveAccessibleDescription(/the proxy manages/);
  await headers.fill('X-Frame-Options: DENY');
  const apply = page.getByRole('button', { name: 'Apply changes' });
  await expect(apply).toBeEnabled();
  await apply.click();
  await expect(page.getByRole('link', { name: /^shop\.test/ }).first()).toBeVisible();
  expect(manager.world.service('shop')?.spec.labels).toEqual({
    team: 'a',
    'skep.domain': 'shop.test',
    'skep.domain.timeout': '5m',
    'skep.domain.response-header.X-Frame-Options': 'DENY',
    'skep.domain-2': 'shop.test/api',
    'skep.domain-2.port': '9000',
  });

  await openLive(page, '/deploy');
  await page.getByLabel('Image', { exact: true }).fill('nginx:1.30');
  await page.getByLabel('Domains of route 1').fill('shop.test');
  await expect(page.getByRole('group', { name: 'Domains' })).toContainText(
    'already a domain of service shop',
  );
});

test('a template with a domain needs no other address', async ({ page, manager }) => {
  await openLive(page, '/stacks/new?way=template&template=gitea');
  await page.getByLabel('Domain (optional)').pressSequentially('git.test');
  await expect(page.getByLabel('Public hostname or IP address')).toBeHidden();
  await expect(page.getByText('1 task starts')).toBeVisible();
  await page.getByRole('button', { name: 'Deploy stack' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'I’ve saved it' }).click();
  await expect(page.getByRole('link', { name: /^git\.test/ }).first()).toBeVisible();
  expect(manager.world.service('gitea_gitea')?.spec.task.container.env).toContain(
    'GITEA__server__ROOT_URL=https://git.test/',
  );
});

test('uploads and removes a certificate, and changes the proxy settings', async ({ page, manager }) => {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=shop.test';
  const output = '-addext subjectAltName=DNS:shop.test -keyout - -out -';
  const buffer = execFileSync('openssl', `${request} ${output}`.split(' '), { stdio: 'pipe' });
  await openLive(page, '/domains?tab=certificates');
  await page.getByRole('button', { name: 'Upload certificate' }).click();
  await page.getByLabel('Name', { exact: true }).fill('mine');
  const chooser = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: 'Choose file Certificate chain' }).click();
  await (await chooser).setFiles({ name: 'both.pem', mimeType: 'text/plain', buffer });
  await expect(page.getByRole('textbox', { name: 'Private key' })).toHaveValue(/PRIVATE KEY/);
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Upload', exact: true }).click();
  await expect(page.getByRole('row', { name: /mine.*shop\.test/ })).toContainText('Valid');
  await expect(page.getByRole('status').filter({ hasText: 'No domain uses this certificate' })).toBeVisible();
  await page.getByRole('button', { name: 'Remove certificate mine' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
  await expect(page.getByRole('heading', { name: 'No certificates' })).toBeVisible();

  await page.getByRole('link', { name: 'Proxy', exact: true }).click();
  await page.getByRole('button', { name: 'Edit' }).click();
  await page.getByLabel('HTTPS port').fill('8443');
  await page.getByLabel('PROXY protocol from').fill('10.0.5.0/24');
  await page.getByLabel('Header limit').fill('64');
  await page.getByLabel('Always prefer HTTP/2').check();
  await page.getByLabel('Trusted proxies').fill('192.0.2.1');
  await page.keyboard.press('Enter');
  await expect(page.getByText('192.0.2.1/32')).toBeVisible();
  expect((await manager.admin.call('getProxy', {})).settings).toMatchObject({
    httpPort: 80,
    httpsPort: 8443,
    proxyProtocolFrom: ['10.0.5.0/24'],
    maxHeaderBytes: 65_536,
    preferHttp2: true,
  });
});

test('sets and removes a floating IP, and shows a rejected value at its field', async ({ page, manager }) => {
  const { id, description } = manager.world.node('manager-1');
  const labels = {
    [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL),
    'skep.host-addresses': '192.168.1.2',
    'skep.host-networks': '192.168.1.0/24',
  };
  manager.world.changeInBatches(
    (tx) => void tx.patch('node', id, { description: { ...description!, engine: { version: '1', labels } } }),
  );
  await openLive(page, '/domains?tab=proxy');
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  const address = page.getByLabel('Address', { exact: true });
  await address.fill('192.168.2.50');
  await page.keyboard.press('Enter');
  await expect(address).toHaveAccessibleDescription(/outside the subnet/);
  await page.getByLabel('Failover method').selectOption('hook');
  await expect(page.getByLabel('Assign body')).toHaveAccessibleDescription(/\{server-id\}/);
  expect(await axeViolations(page)).toEqual([]);
  await page.getByLabel('Failover method').selectOption('vrrp');
  await address.fill('192.168.1.50');
  await page.keyboard.press('Enter');
  await expect(page.getByText('No node holds the floating IP 192.168.1.50 yet')).toBeVisible();
  await page.getByRole('button', { name: 'Remove', exact: true }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
  await expect(page.getByText('A floating IP follows a healthy proxy node')).toBeVisible();
});

test('changes the certificate settings, and shows a rejected value at its field', async ({
  page,
  manager,
}) => {
  await openLive(page, '/domains?tab=acme');
  await page.getByRole('button', { name: 'Edit DNS-01 challenge' }).click();
  await page.getByLabel('DNS provider').selectOption('rfc2136');
  await page.getByLabel('DNS server').fill('ns.test');
  await page.getByLabel('TSIG key').fill('acme');
  const secret = page.getByLabel('TSIG secret');
  await secret.fill('not base64');
  await page.keyboard.press('Enter');
  await expect(secret).toHaveAccessibleDescription(/must be base64/);
  await secret.fill('a2V5');
  await page.keyboard.press('Enter');
  await expect(page.getByText('acme (hmac-sha256)')).toBeVisible();
  expect((await manager.admin.call('getCertificateSettings', {})).dnsProvider).toMatchObject({
    server: 'ns.test',
  });
});

test('charts the requests and the latency percentiles of each route', async ({ page, manager }) => {
  await stubDomains(page, await createShop(manager, { 'skep.domain': 'shop.test' }));
  await openLive(page, '/service?name=shop&tab=metrics');
  await expect(page.getByText('No requests were recorded in this period.')).toHaveCount(4);
  await expect(page.getByRole('heading', { name: 'Requests to shop.example.com' })).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: 'Latency of shop.example.com: show as table' }).click();
  await expect(page.getByRole('cell', { name: '1.2 s' }).first()).toBeVisible();
});

test('sets the API of a DNS provider, and names the managers without its program', async ({ page }) => {
  const managers = ['m1', 'm2'].map((node) => ({ nodeId: node, node, isInstalled: node === 'm1' }));
  const json = { program: { names: ['lexicon'], remedy: '' }, managers, missing: [] };
  await page.route('**/certificate-settings/dns-program', (route) => route.fulfill({ json }));
  await openLive(page, '/domains?tab=acme');
  await page.getByRole('button', { name: 'Edit DNS-01 challenge' }).click();
  await page.getByLabel('DNS provider').selectOption('cloudflare');
  await page.getByLabel('Test domain').fill('example.com');
  const token = page.getByLabel('API token');
  await token.fill('Bearer abc');
  await page.keyboard.press('Enter');
  await expect(token).toHaveAccessibleDescription(/without spaces/);
  await token.fill('abc');
  await page.keyboard.press('Enter');
  await expect(page.getByText('Install lexicon on m2.')).toBeVisible();
});

test('shows problems and traffic, and no actions for a viewer', async ({ page, manager }) => {
  await stubDomains(page, await createShop(manager, { 'skep.domain': 'shop.test' }));
  const me = await manager.admin.call('getMe', {});
  await page.route('**/api/v1/me', (request) =>
    request.fulfill({
      json: { ...me, role: 'viewer', permissions: me.permissions.filter((name) => name.endsWith('.read')) },
    }),
  );
  await openLive(page, '/service?name=shop&tab=domains');
  const route = (host: string) =>
    page.getByRole('listitem').filter({ has: page.getByRole('link', { name: host }) });
  await expect(route('shop.example.com').getByRole('definition')).toHaveText([
    '142/s',
    '0/s',
    '0.1/s',
    '18 ms',
    '12 ms',
    '64 ms',
    '240 ms',
  ]);
  await expect(route('blog.example.com').getByRole('definition')).toHaveText(
    Array.from({ length: 4 }, () => 'No data'),
  );
  expect(await axeViolations(page)).toEqual([]);

  await page.getByRole('link', { name: 'Domains 1 need attention' }).click();
  await expect(page.getByRole('row', { name: /skep\.example\.net/ })).toContainText('3 managers');
  await expect(page.getByText(WRONG_DNS)).toHaveCount(1);
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('link', { name: 'Certificates' }).click();
  await expect(page.getByText('It expires in 9 days.')).toBeVisible();
  for (const name of [
    'Upload certificate',
    'Renew certificate shop.example.com',
    'Remove certificate wildcard',
  ]) {
    await expect(page.getByRole('button', { name })).toBeDisabled();
  }
  await expect(page.getByRole('button', { name: 'Renew certificate wildcard' })).toHaveCount(0);
  await page.setViewportSize({ width: 390, height: 860 });
  await expect(page.getByRole('list', { name: 'Certificates' })).toBeVisible();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('link', { name: 'Proxy', exact: true }).click();
  await expect(page.getByText('port 443 is in use')).toBeVisible();
  await expect(page.getByRole('button', { name: 'Edit' })).toBeDisabled();
});
