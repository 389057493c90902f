import { expect, test, type Page } from '@playwright/test';

import { run } from '@skep/lab';

import { IMAGE, consoleUrl, lab, rowOf } from './swarm-lab.ts';

const DOMAIN = 'shop.test';
const SERVER = 'sh -c "echo hello from the shop > /tmp/index.html; exec httpd -f -p 8080 -h /tmp"';

/** Requests the domain from a node. The lab has no DNS for it, and its clients do not trust the internal CA. */
async function fetchDomain(): Promise<string> {
  const target = `${DOMAIN}:443:${lab.host('h1').paths.address}`;
  const options = ['--silent', '--insecure', '--noproxy', '*', '--max-time', '5', '--resolve', target];
  return (await run(['curl', ...options, `https://${DOMAIN}/`])).stdout;
}

export function testDomains(pageOf: () => Page): void {
  test('a domain from the service form is served over HTTPS, and listed with its certificate', async () => {
    const page = pageOf();
    await page.goto(`${consoleUrl('h1')}/deploy`);
    await page.getByLabel('Image', { exact: true }).fill(IMAGE);
    await page.getByLabel('Name', { exact: true }).fill('shop');
    await page.getByLabel('Domains of route 1').fill(DOMAIN);
    await page.getByLabel('Container port of route 1').fill('8080');
    await page.getByText('Command and user').click();
    await page.getByLabel('Arguments').fill(SERVER);
    await page.getByRole('button', { name: /^Create and start 1 task/ }).click();
    await expect.poll(fetchDomain, { timeout: 40_000, intervals: [250] }).toContain('hello from the shop');

    await page.getByRole('link', { name: /^Domains/ }).click();
    const row = rowOf(page, DOMAIN);
    await expect(row).toContainText(/Active.*1 task on port 8080.*Valid/);
    await row.getByRole('link', { name: 'shop', exact: true }).click();
    await expect(page.getByRole('definition').getByRole('link', { name: DOMAIN })).toHaveAttribute(
      'href',
      /^https:\/\/shop\.test\/?$/,
    );
  });
}

/** Call this well after `testDomains`, so that it does not wait for the two reports that a rate needs. */
export function testRouteTraffic(pageOf: () => Page): void {
  test("the service's page shows the measured request rate of its route", async () => {
    const page = pageOf();
    await expect(async () => {
      await fetchDomain();
      await page.goto(`${consoleUrl('h1')}/service?name=shop`);
      await expect(page.getByText(/^Current value:\s*[\d.]+\/s$/)).toBeVisible({ timeout: 3_000 });
    }).toPass({ timeout: 90_000 });
    await page.getByRole('main').getByRole('link', { name: 'Domains', exact: true }).click();
    const route = page.getByRole('listitem').filter({ hasText: DOMAIN });
    await expect(route.getByRole('definition').first()).toHaveText(/^[\d.]+\/s$/, { timeout: 40_000 });
  });
}
