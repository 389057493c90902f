import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, chownSync, statSync, writeFileSync } from 'node:fs';
import { createServer, connect as dial, type AddressInfo, type Server } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { errorMessage } from '@skep/kernel';
import { until } from '@skep/kernel/testing';

import { Database } from '../src/history/database.ts';
import { canConnect, connect } from '../src/history/postgres-address.ts';
import { DatabaseFixture, silent, unprivileged } from './test-database.ts';

const fixture = new DatabaseFixture();
const file = (name: string): string => join(fixture.dir, name);
const CA = `sslrootcert=${file('ca.crt')}`;
const IS_TLS = 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()';
let port = 0;
let stopServer = (): Promise<unknown> => Promise.resolve();

function makeCertificate(name: string, subject: string, extraArgs: readonly string[] = []): void {
  const key = [
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-keyout',
    file(`${name}.key`),
  ];
  execFileSync(
    'openssl',
    ['req', '-x509', ...key, '-subj', `/CN=${subject}`, '-out', file(`${name}.crt`), ...extraArgs],
    {
      stdio: 'ignore',
    },
  );
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

beforeAll(async () => {
  const signed = ['-CA', file('ca.crt'), '-CAkey', file('ca.key')];
  makeCertificate('ca', 'provider');
  makeCertificate('other', 'other');
  makeCertificate('server', 'localhost', [...signed, '-addext', 'subjectAltName=DNS:localhost']);
  makeCertificate('client', 'by_cert', signed);
  const embedded = fixture.embedded();
  await embedded.start();
  for (const name of ['app', 'tls_only', 'plain_only', 'cleartext', 'trusted', 'by_cert']) {
    await embedded.rows({ text: `CREATE ROLE ${name} LOGIN SUPERUSER PASSWORD 'p@ss+/'`, values: [] });
  }
  await embedded.stop();
  const { uid, gid } = statSync(fixture.dataDir);
  chownSync(file('server.key'), uid, gid);
  const probe = createServer();
  port = await listen(probe);
  probe.close();
  const settings = {
    listen_addresses: '127.0.0.1',
    port,
    unix_socket_directories: '',
    ssl: 'on',
    fsync: 'off',
    ssl_cert_file: file('server.crt'),
    ssl_key_file: file('server.key'),
    ssl_ca_file: file('ca.crt'),
  };
  for (const [name, value] of Object.entries(settings)) {
    appendFileSync(join(fixture.dataDir, 'postgresql.conf'), `${name} = '${String(value)}'\n`);
  }
  const rules = [
    'host all app all scram-sha-256',
    'hostssl all tls_only all scram-sha-256',
    'hostnossl all plain_only all scram-sha-256',
    'host all cleartext all password',
    'host all trusted all trust',
    'hostssl all by_cert all cert',
  ];
  writeFileSync(join(fixture.dataDir, 'pg_hba.conf'), rules.join('\n'));
  const { runAs, installations } = unprivileged(fixture.dir);
  const server = execFile(join(installations[0]?.directory ?? '', 'bin/postgres'), ['-D', fixture.dataDir], {
    ...runAs,
    cwd: '/',
  });
  const exited = once(server, 'exit');
  stopServer = () => (server.kill('SIGINT'), exited);
  await until(
    'the server accepts connections',
    () => canConnect({ url: urlOf('app@localhost', '') }),
    30_000,
  );
}, 90_000);

afterAll(async () => {
  await stopServer();
  await fixture.remove();
});

function urlOf(userAndHost: string, query: string, at = port): string {
  return `postgresql://${userAndHost.replace('@', ':p%40ss+%2F@')}:${String(at)}/postgres?${query}`;
}

/** Returns `tls`, `plain` or the error message. */
async function outcomeOf(url: string): Promise<string> {
  try {
    const client = await connect({ url });
    const { rows } = await client.query<{ ssl: boolean }>(IS_TLS);
    await client.end();
    return rows[0]?.ssl === true ? 'tls' : 'plain';
  } catch (error) {
    return errorMessage(error);
  }
}

test.each<[string, string, RegExp]>([
  ['app@localhost', '', /^tls$/],
  ['app@localhost', 'sslmode=disable', /^plain$/],
  ['app@localhost', 'sslmode=allow', /^plain$/],
  ['tls_only@localhost', 'sslmode=allow', /^tls$/],
  ['plain_only@localhost', 'sslmode=prefer', /^plain$/],
  ['plain_only@localhost', 'sslmode=require', /pg_hba/],
  ['app@127.0.0.1', 'sslmode=require', /^tls$/],
  ['app@127.0.0.1', 'sslmode=require&sslrootcert=OTHER', /certificate/],
  ['app@127.0.0.1', 'sslmode=verify-ca&CA', /^tls$/],
  ['app@localhost', 'sslmode=verify-ca', /certificate/],
  ['app@127.0.0.1', 'sslmode=verify-full&CA', /does not match/],
  ['app@localhost', 'sslmode=verify-full&CA&hostaddr=127.0.0.1', /^tls$/],
  ['app@localhost', 'sslmode=verify-full', /certificate/],
  ['app@localhost', 'sslrootcert=system', /certificate/],
  ['app@localhost', 'sslrootcert=system&sslmode=require', /requires sslmode=verify-full/],
  ['app@localhost', 'sslmode=verify-full&sslrootcert=/missing', /sslrootcert must be readable/],
  ['app@localhost', 'sslmode=required', /sslmode must be one of/],
  ['app@localhost', 'sslmode=no-verify', /^tls$/],
  ['app@localhost', 'sslmode=require&sslnegotiation=direct', /^tls$/],
  ['app@localhost', 'sslmode=require&channel_binding=require&connect_timeout=10', /^tls$/],
  ['app@localhost', 'sslmode=disable&channel_binding=require', /channel_binding/],
  ['cleartext@localhost', 'sslmode=require&channel_binding=require', /channel_binding/],
  ['trusted@localhost', 'sslmode=require&channel_binding=require', /channel_binding/],
  ['cleartext@localhost', 'require_auth=scram-sha-256', /require_auth/],
  ['app@localhost', 'require_auth=!password,!none', /^tls$/],
  [
    'app@localhost',
    'target_session_attrs=read-write&options=-c%20default_transaction_read_only%3Don',
    /read-only/,
  ],
])('%s?%s', async (userAndHost, query, outcome) => {
  const url = urlOf(userAndHost, query.replace('&CA', `&${CA}`).replace('OTHER', file('other.crt')));
  expect(await outcomeOf(url)).toMatch(outcome);
});

test('the next host of the URL is used when one fails', async () => {
  const broken = createServer((socket) => socket.destroy());
  const url = urlOf(`app@127.0.0.1:${String(await listen(broken))},localhost`, 'sslmode=require');
  expect(await outcomeOf(url)).toBe('tls');
  broken.close();
});

test('without sslmode, a server that has no TLS is used in plaintext', async () => {
  const proxy = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (first: Buffer) => {
      if (first.length === 8) {
        socket.end('N');
        return;
      }
      const server = dial(port, '127.0.0.1').on('error', () => undefined);
      server.write(first);
      socket.pipe(server).pipe(socket);
    });
  });
  const at = await listen(proxy);
  expect(await outcomeOf(urlOf('app@127.0.0.1', '', at))).toBe('plain');
  expect(await outcomeOf(urlOf('app@127.0.0.1', 'sslmode=require', at))).toMatch(/does not support SSL/);
  proxy.close();
});

test('every connection of the pools presents the client certificate', async () => {
  const query = `sslmode=verify-full&${CA}&sslcert=${file('client.crt')}&sslkey=${file('client.key')}`;
  const url = urlOf('by_cert@localhost', query);
  const database = new Database({ mode: 'external', url, dataDir: '', runDir: '', logger: silent });
  await database.start();
  try {
    expect(await database.rows({ text: IS_TLS, values: [] })).toEqual([{ ssl: true }]);
    expect(await database.query((client) => client.auditEntry.count())).toBe(0);
  } finally {
    await database.stop();
  }
});

test("sslrootcert=system trusts the host's certificate authorities", async () => {
  const module = (path: string): string => JSON.stringify(new URL(`../src/${path}`, import.meta.url).href);
  const script = `
    (await import('@skep/io/system-cas')).trustSystemCas();
    console.log(await (await import(${module('history/postgres-address.ts')})).canConnect({ url: process.env.URL }));`;
  const env = { SSL_CERT_FILE: file('ca.crt'), URL: urlOf('app@localhost', 'sslrootcert=system') };
  const args = ['--import', 'tsx', '--input-type=module', '--eval', script];
  expect((await promisify(execFile)(process.execPath, args, { env })).stdout).toBe('true\n');
}, 30_000);
