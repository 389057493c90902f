import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { TestAcme } from '@skep/controlplane/testing';
import { reservePort, until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

import type { BodyOf, Client } from '@skep/contract';
import { certificateNetwork } from '@skep/controlplane/certificates';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const externalAccount = { keyId: 'kid-1', hmacKey: Buffer.alloc(48, 'key').toString('base64url') };
/** The responders listen on the first two addresses, and nothing listens on the third. */
const [PROXY, OTHER_SERVER, CLOSED] = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];

const cluster = new FakeCluster(2);
const dir = mkdtempSync(join(tmpdir(), 'skep-dns-hook-'));
const responders: Server[] = [];
let acme: TestAcme;
let servers: TestApiServer[];
let client: Client;
/** Delays the proxy's responses to the CA. */
let beforeValidation: (() => Promise<void>) | undefined;
/** Completes the next challenge before the leader responds to it. */
let isOvertaken = false;

const network: typeof certificateNetwork = {
  ...certificateNetwork,
  openAccount: async (...args) => {
    const account = await certificateNetwork.openAccount(...args);
    let orderUrl = '';
    return {
      createOrder: async (...rest) => (orderUrl = await account.createOrder(...rest)),
      readOrder: (...rest) => account.readOrder(...rest),
      finalize: (...rest) => account.finalize(...rest),
      download: (url) => account.download(url),
      respond: async (url) => {
        if (isOvertaken) {
          isOvertaken = false;
          await account.respond(url);
          await until(async () => (await account.readOrder(orderUrl, 'http-01')).status === 'ready');
        }
        await account.respond(url);
      },
    };
  },
};

beforeAll(async () => {
  const httpPort = await reservePort();
  acme = await TestAcme.start({ httpPort, externalAccount, validSeconds: 3600 });
  const proxy = createServer((request, response) => {
    const thumbprint = cluster.first.view((tx) => tx.cluster()?.acmeThumbprint);
    const isCheck = request.headers['user-agent']?.includes('Skep') === true;
    if (isCheck && request.headers.host === 'nat.example.com') {
      request.socket.destroy();
      return;
    }
    const delay = isCheck ? undefined : beforeValidation?.();
    void Promise.resolve(delay).then(() => response.end(`${request.url?.split('/').at(-1)}.${thumbprint}`));
  });
  responders.push(
    proxy.listen(httpPort, PROXY),
    createServer((_, response) => response.end('It works!')).listen(httpPort, OTHER_SERVER),
  );
  await Promise.all(responders.map((server) => once(server, 'listening')));
  servers = await Promise.all(
    cluster.managers.map((each) => TestApiServer.start(each, { certificateNetwork: network })),
  );
  client = servers[0]!.local();
  await configure({ ...acme.settings, email: 'ops@example.com' });
});

afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()));
  responders.forEach((server) => server.close());
  await acme.stop();
  vi.unstubAllEnvs();
  rmSync(dir, { recursive: true });
});

const configure = (body: BodyOf<'updateCertificateSettings'>) =>
  client.call('updateCertificateSettings', { body });
const get = (certificate: string) => client.call('getCertificate', { params: { certificate } });
const remove = (service: string) => client.call('removeService', { params: { service } });

async function deploy(name: string, host = `${name}.example.com`): Promise<string> {
  const mode = { type: 'replicated', replicas: 0 } as const;
  const body = { name, labels: { 'skep.domain': host }, mode, task: { container: { image: 'web:1' } } };
  await client.call('createService', { body });
  return host;
}

async function settled(host: string, expected: object): ReturnType<typeof get> {
  await expect.poll(() => get(host), { timeout: 20_000 }).toMatchObject(expected);
  return get(host);
}

const valid = (host: string) => settled(host, { state: 'valid' });
const failureOf = async (host: string, code: string): Promise<string> =>
  (await settled(host, { failure: { code } })).failure!.message;

describe('HTTP-01', () => {
  test('reports a missing external account binding, and retries when it is set', async () => {
    acme.setAddresses('app.example.com', [PROXY]);
    const host = await deploy('app');
    expect(await failureOf(host, 'certificate.rejected')).toContain('externalAccountBinding');
    await configure({ externalAccount });
    const { chainPem, notAfterMs, nextAttemptAtMs } = await valid(host);
    const [leaf, intermediate] = chainPem!.split(/(?=-----BEGIN)/).map((pem) => new X509Certificate(pem));
    expect(leaf!.checkHost(host)).toBe(host);
    expect(leaf!.verify(intermediate!.publicKey)).toBe(true);
    expect(intermediate!.verify(new X509Certificate(await acme.rootPem()).publicKey)).toBe(true);
    expect((notAfterMs! - nextAttemptAtMs!) / 60_000).toSatisfy(
      (minutes: number) => minutes > 19 && minutes < 25,
    );
    expect(acme.orderCount).toBe(1);
  });

  test('renews with a new key', async () => {
    const before = await get('app.example.com');
    await client.call('renewCertificate', { params: { certificate: before.name } });
    const after = await settled(before.name, { nextAttemptAtMs: expect.any(Number) });
    const [oldKey, newKey] = [before, after].map(({ chainPem }) => new X509Certificate(chainPem!).publicKey);
    expect(newKey!.equals(oldKey!)).toBe(false);
  });

  test('reuses the certificate after a redeploy', async () => {
    const [orders, { chainPem }] = [acme.orderCount, await get('app.example.com')];
    await remove('app');
    await until(() => cluster.first.view((tx) => tx.list('certificate')[0]?.unusedSinceMs !== undefined));
    const host = await deploy('again', 'app.example.com');
    await until(() => cluster.first.view((tx) => tx.list('certificate')[0]?.unusedSinceMs === undefined));
    await settled(host, { chainPem, nextAttemptAtMs: expect.any(Number) });
    expect(acme.orderCount).toBe(orders);
  });

  test('names wrong DNS and a closed port, and lets the CA try only the closed port', async () => {
    const orders = acme.orderCount;
    acme.setAddresses('elsewhere.example.com', [PROXY, OTHER_SERVER]);
    acme.setAddresses('closed.example.com', [CLOSED]);
    const [missing, elsewhere, closed] = [
      await deploy('missing'),
      await deploy('elsewhere'),
      await deploy('closed'),
    ];
    expect(await failureOf(missing, 'certificate.noRecord')).toContain('proxy nodes: 127.0.0.1');
    expect(await failureOf(elsewhere, 'certificate.wrongAddress')).toContain(`resolves to ${OTHER_SERVER},`);
    expect(await failureOf(closed, 'certificate.portClosed')).toMatch(
      /connection refused.* resolves to 127.0.0.3,/,
    );
    expect(acme.orderCount).toBe(orders + 1);
    await remove('missing');
    await remove('elsewhere');
  });

  test("reports the CA's reason if the check is skipped", async () => {
    await configure({ skipCheck: true });
    expect(await failureOf('closed.example.com', 'certificate.validation')).toContain('connection refused');
    await remove('closed');
    await configure({ skipCheck: false });
  });

  test('obtains a certificate if only the CA reaches the address, as behind NAT without hairpin', async () => {
    acme.setAddresses('nat.example.com', [PROXY]);
    await valid(await deploy('nat'));
  });

  test('resumes an order after a failover', async () => {
    const orders = acme.orderCount;
    const validation = Promise.withResolvers<undefined>();
    beforeValidation = async () => {
      beforeValidation = () => validation.promise;
      cluster.elect(cluster.managers[1]);
      client = servers[1]!.local();
      await new Promise((resolve) => setTimeout(resolve, 300));
      validation.resolve(undefined);
    };
    acme.setAddresses('failover.example.com', [PROXY]);
    await valid(await deploy('failover'));
    expect(servers[1]!.logLines.join()).toContain('certificate issued');
    expect(acme.orderCount).toBe(orders + 1);
  });

  test("continues an order whose challenge the previous leader's request has just completed", async () => {
    const orders = acme.orderCount;
    isOvertaken = true;
    acme.setAddresses('overtaken.example.com', [PROXY]);
    await valid(await deploy('overtaken'));
    expect([isOvertaken, acme.orderCount]).toEqual([false, orders + 1]);
  });

  test('leaves the internal CA working', async () => {
    const { chainPem } = await valid(await deploy('private', 'app.internal'));
    const root = new X509Certificate((await client.call('getCertificateAuthority', {})).certificatePem);
    expect(new X509Certificate(chainPem!).verify(root.publicKey)).toBe(true);
  });
});

describe('DNS-01', () => {
  test('needs a provider with the right key', async () => {
    // This record also matches the name of the challenge, but does not delegate it.
    acme.update(['add *.apps.example.com. 1 CNAME app.example.com.']);
    const host = await deploy('wildcard', '*.apps.example.com');
    await failureOf(host, 'certificate.noProvider');
    const secret = Buffer.alloc(32, 'wrong').toString('base64');
    await configure({ dnsProvider: { ...acme.dnsProvider, secret } });
    expect(await failureOf(host, 'certificate.dnsUpdate')).toMatch(
      /nsupdate exited with code 1: .*(BADSIG|TSIG)/,
    );
  });

  test('completes the same order through RFC 2136, and removes the record', async () => {
    const orders = acme.orderCount;
    await configure({ dnsProvider: acme.dnsProvider });
    expect((await valid('*.apps.example.com')).hosts).toEqual(['*.apps.example.com']);
    expect(acme.orderCount).toBe(orders);
    await until(async () => (await acme.txtRecords('_acme-challenge.apps.example.com')).length === 0);
  });

  test('runs a hook for the target of a CNAME record', async () => {
    const { server, secret } = acme.dnsProvider;
    const script = `#!/bin/sh
echo "$1 $2" >> ${dir}/calls
[ "$1" = present ] && update="add $2 1" || update="delete $2"
printf 'server ${server.replace(':', ' ')}\\nkey hmac-sha256:acme ${secret}\\nzone example.com.\\nupdate %s TXT "%s"\\nsend\\n' "$update" "$3" | knsupdate
`;
    writeFileSync(join(dir, 'skep-dns-test'), script, { mode: 0o755 });
    acme.update(['add _acme-challenge.hook.example.com. 1 CNAME delegated.example.com.']);
    await configure({ dnsProvider: { type: 'hook', name: 'test' }, dnsForAllHosts: true });
    const host = await deploy('hook');
    expect(await failureOf(host, 'certificate.dnsUpdate')).toContain('skep-dns-test is not installed');
    vi.stubEnv('PATH', `${dir}:${process.env['PATH']}`);
    await client.call('renewCertificate', { params: { certificate: host } });
    await valid(host);
    const calls = (): string =>
      existsSync(join(dir, 'calls')) ? readFileSync(join(dir, 'calls'), 'utf8') : '';
    await expect.poll(calls).toBe('present delegated.example.com.\ncleanup delegated.example.com.\n');
  });
});
