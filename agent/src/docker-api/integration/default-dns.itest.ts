import { fileURLToPath } from 'node:url';

import { expect, onTestFinished, test } from 'vitest';

import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

const DNS_RESPONDER = fileURLToPath(new URL('../../network/testing/dns-responder.mjs', import.meta.url));
/** The address of the fixture's host in its private network namespace. */
const HOST_ADDRESS = '10.99.0.1';

test.skipIf(!hasDockerCli())('--dns sets the DNS servers of containers that set none', async () => {
  const host = await SwarmdFixture.start(() => [`--dns=${HOST_ADDRESS}`]);
  onTestFinished(() => host.stop());
  const responder = host.inNamespaces(process.execPath, [DNS_RESPONDER, '192.0.2.7']);
  onTestFinished(responder.stop);

  const nameservers = (...flags: string[]): Promise<string> =>
    host.ok('run', '--rm', ...flags, 'busybox', 'grep', '^nameserver', '/etc/resolv.conf');
  expect(await nameservers()).toBe(`nameserver ${HOST_ADDRESS}`);
  expect(await nameservers('--dns=10.99.0.2')).toBe('nameserver 10.99.0.2');

  // On a user-defined network, the embedded DNS server forwards to them.
  await expect.poll(() => host.onHost('ss -Hlun sport = :53'), { timeout: 10_000 }).toContain('0.0.0.0:53');
  await host.ok('network', 'create', 'front');
  const lookup = await host.ok('run --rm --network=front busybox nslookup -type=a shop.test.');
  expect(lookup).toContain('127.0.0.11');
  expect(lookup).toContain('192.0.2.7');
});
