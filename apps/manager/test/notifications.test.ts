import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { CallInput, Client } from '@skep/contract';
import { HealthMonitor } from '@skep/controlplane/health';
import { notificationDuties, sendMessage } from '@skep/controlplane/notifications';
import { until } from '@skep/kernel/testing';
import { setNotificationChannel } from '@skep/orchestrator/admin/cluster/notification';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { pino } from 'pino';
import { SMTPServer } from 'smtp-server';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';

import { Ids } from '../src/core/ids.ts';
import { toStoredChannel } from '../src/http/notifications/channel-input.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

type Channel = CallInput<'putNotificationChannel'>['body'];
const PASSWORD = 'correct horse battery';
const filter = { minSeverity: 'info', language: 'en' } as const;
const randomBytes = (count: number): Uint8Array => crypto.getRandomValues(new Uint8Array(count));

/** Webhook receiver on loopback. */
class WebhookServer {
  behaviour: 'ok' | 'fail' | 'repeat' | 'redirect' = 'ok';
  readonly got: { readonly path: string; readonly signature: unknown; readonly body: string }[] = [];
  readonly #server: Server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const signature = request.headers['x-skep-signature-256'];
      this.got.push({ path: request.url ?? '', signature, body: Buffer.concat(chunks).toString() });
      if (this.behaviour === 'redirect') {
        response.writeHead(302, { location: `${this.url}/elsewhere` }).end();
      } else if (this.behaviour === 'repeat') {
        response.writeHead(404).end(`Cannot POST ${request.url ?? ''}`);
      } else {
        response
          .writeHead(this.behaviour === 'ok' ? 204 : 404)
          .end(this.behaviour === 'ok' ? '' : 'no_such_hook');
      }
    });
  });

  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return this;
  }

  get url(): string {
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  stop(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}

let hook: WebhookServer;
let cluster: FakeCluster;

beforeEach(async () => {
  hook = await new WebhookServer().start();
  cluster = new FakeCluster(2);
});

afterEach(() => {
  hook.stop();
});

describe('notification channel API', () => {
  let apiServer: TestApiServer;
  let admin: Client;
  let dir: string;
  let tls: { readonly key: Buffer; readonly cert: Buffer };

  beforeAll(() => {
    dir = mkdtempSync(join(tmpdir(), 'skep-mail-'));
    const [key, cert] = [join(dir, 'key.pem'), join(dir, 'cert.pem')];
    const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'];
    const name = ['-subj', '/CN=mail', '-addext', 'subjectAltName=IP:127.0.0.1'];
    execFileSync('openssl', ['req', '-x509', ...kind, ...name, '-keyout', key, '-out', cert], {
      stdio: 'ignore',
    });
    tls = { key: readFileSync(key), cert: readFileSync(cert) };
  });

  afterAll(() => {
    rmSync(dir, { recursive: true, force: true });
  });

  beforeEach(async () => {
    apiServer = await TestApiServer.start(cluster.first);
    admin = apiServer.client(await apiServer.bearer('admin'));
  });

  afterEach(async () => {
    await apiServer.stop();
  });

  const put = (body: Channel, channel = 'team') =>
    admin.call('putNotificationChannel', { params: { channel }, body });
  const sendTest = (channel = 'team') => admin.call('testNotificationChannel', { params: { channel } });

  const auditTrail = () => JSON.stringify(cluster.first.historyAfter(0, Infinity));
  const heartbeat = async () => (await admin.call('getHeartbeat')).item;

  test('calls the heartbeat URL, reports its failure and never reveals it', async () => {
    await expect(admin.call('putHeartbeat', { body: {} })).rejects.toThrow('is required');
    await admin.call('putHeartbeat', { body: { url: `${hook.url}/secret-part?status=up` } });
    await until('the first call', async () => (await heartbeat())?.sentAtMs !== undefined);
    expect(hook.got).toMatchObject([{ path: '/secret-part?status=up', body: '' }]);
    await expect(admin.call('putHeartbeat', { body: { caPem: 'other' } })).rejects.toThrow('is required');

    hook.behaviour = 'repeat';
    await admin.call('putHeartbeat', { body: { intervalMs: 30_000 } });
    await expect(admin.call('testHeartbeat')).rejects.toThrow('HTTP 404');
    expect((await heartbeat())?.error).toContain('HTTP 404');
    const silence = { match: { code: 'cluster.heartbeat' }, durationMs: 60_000, reason: 'New monitor' };
    await admin.call('createSilence', { body: silence });
    const findings = (await admin.call('listFindings', {})).items.filter(
      ({ check }) => check === 'heartbeat',
    );
    expect(findings).toMatchObject([{ severity: 'warning', silence: { reason: 'New monitor' } }]);
    const visible = [findings, await heartbeat(), cluster.first.view(requireCluster), auditTrail()];
    expect(JSON.stringify(visible)).not.toContain('secret-part');
    expect(JSON.stringify(await admin.call('getCluster'))).not.toContain('encryptedUrl');

    await admin.call('removeHeartbeat');
    expect(await heartbeat()).toBeNull();
  });

  test('sends no heartbeat without a confirmed quorum, or from a restored copy', async () => {
    const catchUp = vi.spyOn(cluster.first, 'catchUp').mockRejectedValue(new Error('no majority'));
    await admin.call('putHeartbeat', { body: { url: hook.url } });
    await until('the failure', async () => (await heartbeat())?.error === 'no majority');
    catchUp.mockRestore();
    cluster.commit((tx) => tx.patch('cluster', cluster.clusterId, { recovery: { sinceMs: 1 } }));
    await expect(admin.call('testHeartbeat')).rejects.toThrow('disaster recovery');
    expect(hook.got).toEqual([]);
  });

  test('validates, audits, limits and removes silences', async () => {
    const valid = { match: { stack: 'shop' }, durationMs: 60_000, reason: 'Migration' };
    const create = (change = {}) => admin.call('createSilence', { body: { ...valid, ...change } });
    for (const change of [
      { match: {} },
      { match: { all: true, stack: 'shop' } },
      { match: { kind: 'pod' } },
      { reason: ' ' },
      { reason: 'a\nb' },
      { durationMs: 31 * 86_400_000 },
    ]) {
      await expect(create(change)).rejects.toMatchObject({ code: 'invalid_argument' });
    }
    const { item } = await create();
    expect(auditTrail()).toMatch(/stack=shop until \S+: Migration/);
    await admin.call('removeSilence', { params: { silence: item.id.slice(0, 12) } });
    expect((await admin.call('listSilences')).items).toEqual([]);

    const silences = Array.from({ length: 100 }, (_, at) => ({
      ...item,
      ...(at === 0 && { expiresAtMs: 1 }),
    }));
    cluster.commit((tx) => tx.patch('cluster', cluster.clusterId, { silences }));
    expect((await admin.call('listSilences')).items).toHaveLength(99);
    await create({ match: { all: true } });
    await expect(create()).rejects.toThrow('limit of 100');
  });

  test('signs webhook requests and never reveals the URL', async () => {
    const url = `${hook.url}/T0/secret-part`;
    const signingKey = 'a signing key';
    const { item } = await put({
      destination: { type: 'webhook', format: 'json', url, signingKey },
      ...filter,
    });
    expect(item.destination).toEqual({ type: 'webhook', format: 'json', host: new URL(url).host });
    await sendTest();
    const [{ body, signature, path } = { body: '', signature: '', path: '' }] = hook.got;
    expect(path).toBe('/T0/secret-part');
    expect(signature).toBe(`sha256=${createHmac('sha256', signingKey).update(body).digest('hex')}`);
    expect(JSON.parse(body)).toMatchObject({
      version: 1,
      status: 'info',
      test: true,
      cluster: 'test',
      title: 'Test notification for team',
    });
    // Omitted credentials keep their values.
    await put({ destination: { type: 'webhook', format: 'slack' }, ...filter, language: 'fr' });
    await sendTest();
    expect(hook.got[1]).toMatchObject({ path: '/T0/secret-part', signature: expect.any(String) as string });
    expect(JSON.parse(hook.got[1]?.body ?? '')).toEqual({
      text: expect.stringContaining('Notification de test pour team') as string,
    });
    const viewer = apiServer.client(await apiServer.bearer('viewer'));
    const seen = JSON.stringify([
      await viewer.call('listNotificationChannels', {}),
      await viewer.call('getCluster', {}),
      cluster.first.historyAfter(0),
      cluster.first.view((tx) => tx.cluster()),
      apiServer.logLines,
    ]);
    expect(seen).toContain('team');
    expect(seen).not.toMatch(/secret-part|a signing key/);
    await expect(
      viewer.call('testNotificationChannel', { params: { channel: 'team' } }),
    ).rejects.toMatchObject({
      code: 'permission_denied',
    });
  });

  test.each([
    ['fail', /returned HTTP 404 \(no_such_hook\): create a new webhook URL/],
    ['redirect', /redirects to 127\.0\.0\.1:\d+: redirects are not followed, so use the final URL/],
  ] as const)('explains the error when a webhook responds with %s', async (mode, expected) => {
    hook.behaviour = mode;
    await put({ destination: { type: 'webhook', format: 'discord', url: hook.url }, ...filter });
    await expect(sendTest()).rejects.toThrow(expected);
    expect(hook.got).toHaveLength(1);
    const { items } = await admin.call('listNotificationChannels', {});
    expect(items[0]?.error).toMatch(expected);
  });

  test('redacts the URL from a response that echoes it', async () => {
    hook.behaviour = 'repeat';
    const url = `${hook.url}/services/T0/secret-part?token=another%20key`;
    await put({ destination: { type: 'webhook', format: 'slack', url }, ...filter });
    await expect(sendTest()).rejects.toThrow(
      /returned HTTP 404 \(Cannot POST \/…\/T0\/…\?…=…\): create a new/,
    );
    const seen = JSON.stringify([await admin.call('listNotificationChannels', {}), apiServer.logLines]);
    expect(seen).not.toMatch(/secret-part|another/);
  });

  test('sends email with authentication over TLS, and explains a rejection', async () => {
    const mails: string[] = [];
    const server = new SMTPServer({
      ...tls,
      onAuth: ({ username, password }, _session, done) => {
        done(password === PASSWORD ? null : new Error('wrong password'), { user: username });
      },
      onData: (stream, _session, done) => {
        const chunks: Buffer[] = [];
        stream.on('data', (chunk: Buffer) => chunks.push(chunk));
        stream.on('end', () => {
          mails.push(Buffer.concat(chunks).toString());
          done();
        });
      },
    });
    server.on('error', () => undefined);
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', resolve);
    });
    try {
      const { port } = server.server.address() as AddressInfo;
      const place = {
        ...({ type: 'email', host: '127.0.0.1', port, security: 'starttls', username: 'skep' } as const),
        from: 'skep@example.com',
        to: ['ops@example.com'],
        caPem: tls.cert.toString(),
      };
      await expect(put({ destination: place, ...filter })).rejects.toThrow(
        /destination\.password is required for skep/,
      );
      await expect(
        put({ destination: { ...place, security: 'none', password: PASSWORD }, ...filter }),
      ).rejects.toThrow(/password is not sent in plaintext/);
      await put({ destination: { ...place, password: PASSWORD }, ...filter });
      await sendTest();
      expect(mails[0]).toMatch(/^Subject: \[test\] Test notification for team\r$/m);
      expect(mails[0]).toMatch(/^To: ops@example\.com\r$/m);
      // The stored password is sent only to its own server.
      await put({ destination: place, ...filter });
      await expect(put({ destination: { ...place, username: 'eve' }, ...filter })).rejects.toThrow(
        /destination\.password/,
      );
      await put({ destination: { ...place, password: 'another' }, ...filter });
      await expect(sendTest()).rejects.toThrow(/rejected the credentials of skep: 535/);
      const { caPem: _ca, ...untrusted } = place;
      await put({ destination: { ...untrusted, password: PASSWORD }, ...filter });
      await expect(sendTest()).rejects.toThrow(/certificate of .* is not trusted/);
      expect(mails).toHaveLength(1);
    } finally {
      await new Promise<void>((resolve) => {
        server.close(resolve);
      });
    }
  });

  test('filters events to the services that the caller changed', async () => {
    const other = apiServer.client(await apiServer.bearer('admin'));
    for (const [client, name] of [
      [admin, 'mine'],
      [other, 'theirs'],
    ] as const) {
      const spec = {
        name,
        task: { container: { image: 'web' } },
        mode: { type: 'replicated', replicas: 0 },
      } as const;
      const { item } = await client.call('createService', { body: spec });
      const target = { kind: 'service', id: item.id, name };
      cluster.commit((tx) => {
        const event = { type: 'event', action: 'rollout.completed', severity: 'info' } as const;
        tx.record({ ...event, atMs: tx.nowMs, target, message: name });
      });
    }
    const messages = async (mine: boolean): Promise<string[]> => {
      const { items } = await admin.call('listEvents', { query: { action: 'rollout.', mine } });
      return items.map(({ message }) => message);
    };
    expect(await messages(false)).toEqual(['theirs', 'mine']);
    expect(await messages(true)).toEqual(['mine']);
  });

  test('a follower forwards a test to the leader, and a removed channel is not found', async () => {
    const follower = await TestApiServer.start(cluster.managers[1]!);
    try {
      const client = follower.client(await apiServer.bearer('admin'));
      const body: Channel = { destination: { type: 'webhook', format: 'json', url: hook.url }, ...filter };
      await client.call('putNotificationChannel', { params: { channel: 'team' }, body });
      await client.call('testNotificationChannel', { params: { channel: 'team' } });
      expect((await client.call('listNotificationChannels', {})).items[0]?.sentAtMs).toBeGreaterThan(0);
      await client.call('removeNotificationChannel', { params: { channel: 'team' } });
      await expect(sendTest()).rejects.toMatchObject({ code: 'not_found' });
    } finally {
      await follower.stop();
    }
  });
});

test('a node failure fires once and resolves once across a failover', async () => {
  let nowMs = Date.now();
  const credentialUses: unknown[] = [];
  const loops = cluster.managers.map((manager) => {
    const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs };
    const health = new HealthMonitor({
      clock,
      view: (fn) => manager.view(fn),
      observe: () => ({ isLeader: true, usage: manager.usage() }),
    });
    const { loop } = notificationDuties({
      clock,
      // The test runs the passes.
      timers: { after: () => () => undefined },
      log: pino({ enabled: false }),
      hostname: manager.name,
      newId: new Ids(randomBytes).newId,
      view: (fn) => manager.view(fn),
      update: (context, fn) => manager.update(context, fn),
      watch: (options) => manager.watch(options),
      health: () => health.report(),
      send: sendMessage,
      auditCredentialUse: (use) => credentialUses.push(use),
    });
    manager.addDuty(loop);
    return loop;
  });
  const advanceMinutes = async (minutes: number): Promise<void> => {
    for (const endMs = nowMs + minutes * 60_000; nowMs < endMs; nowMs += 30_000) {
      await Promise.all(loops.flatMap(({ current }) => current?.reconcile() ?? []));
    }
  };
  cluster.commit((tx) => {
    const destination = { type: 'webhook', format: 'json', url: hook.url } as const;
    const body = { destination, minSeverity: filter.minSeverity, language: filter.language };
    setNotificationChannel(
      tx,
      toStoredChannel(requireCluster(tx), body, { name: 'team', setAtMs: 1, randomBytes }),
    );
    for (const id of ['w1', 'w2']) {
      const spec = { name: id, role: 'worker', availability: 'active' } as const;
      tx.create('node', { id, spec, status: { state: 'down', addr: '127.0.0.1' } });
    }
  });
  const titles = (): string[] => hook.got.map(({ body }) => (JSON.parse(body) as { title: string }).title);
  await advanceMinutes(5);
  await until('the first message is there', () => hook.got.length > 0);
  expect(titles()).toEqual(['2 nodes are down']);
  await until('the use of the address is audited', () => credentialUses.length > 0);
  const target = { kind: 'notificationChannel', name: 'team' };
  expect(credentialUses).toEqual([{ target, sentTo: new URL(hook.url).host }]);
  await advanceMinutes(1);
  expect(cluster.first.view(requireCluster).notified?.queue).toBeUndefined();
  cluster.elect(cluster.managers[1]);
  await advanceMinutes(5);
  expect(titles()).toHaveLength(1);
  cluster.commit((tx) => {
    for (const id of ['w1', 'w2']) {
      tx.patch('node', id, { status: { state: 'ready', addr: '127.0.0.1' } });
    }
  });
  await advanceMinutes(5);
  await until('the second message is there', () => hook.got.length > 1);
  expect(titles()).toEqual(['2 nodes are down', '2 nodes have recovered']);
  const events = cluster.first
    .historyAfter(0)
    .flatMap(({ record }) => (record.type === 'event' ? record.message : []));
  expect(events).toEqual(['Sent to team: 2 nodes are down', 'Sent to team: 2 nodes have recovered']);
  expect(JSON.stringify(cluster.first.view((tx) => tx.cluster()))).not.toContain(hook.url);
});
