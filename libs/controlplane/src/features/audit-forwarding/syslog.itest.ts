import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { AuditView } from '@skep/contract';
import { reservePort, until } from '@skep/kernel/testing';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { DEFAULT_EGRESS } from '../notifications/senders/egress-policy.ts';
import { sendSyslog, syslogMessage } from './syslog.ts';

const OPTIONS = { egress: DEFAULT_EGRESS, timeoutMs: 20_000 };
const directory = mkdtempSync(join(tmpdir(), 'skep-syslog-'));
const file = (name: string): string => join(directory, name);
const hosts = { tcp: '', udp: '', tls: '' };
let caPem: string;
let stop: () => Promise<unknown>;

beforeAll(async () => {
  const [plain, tls] = [String(await reservePort()), String(await reservePort())];
  Object.assign(hosts, { tcp: `127.0.0.1:${plain}`, udp: `127.0.0.1:${plain}`, tls: `127.0.0.1:${tls}` });
  const request =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=syslog -addext subjectAltName=IP:127.0.0.1';
  execFileSync('openssl', [...request.split(' '), '-keyout', file('key'), '-out', file('cert')], {
    stdio: 'ignore',
  });
  caPem = readFileSync(file('cert'), 'utf8');
  writeFileSync(file('messages'), '');
  writeFileSync(
    file('conf'),
    `global(workDirectory="${directory}" maxMessageSize="64k" defaultNetstreamDriverCAFile="${file('cert')}"
       defaultNetstreamDriverCertFile="${file('cert')}" defaultNetstreamDriverKeyFile="${file('key')}")
     module(load="imudp") module(load="imtcp") module(load="imuxsock" SysSock.Use="off")
     input(type="imudp" address="127.0.0.1" port="${plain}")
     input(type="imtcp" address="127.0.0.1" port="${plain}")
     input(type="imtcp" address="127.0.0.1" port="${tls}" streamDriver.name="gtls" streamDriver.mode="1" streamDriver.authMode="anon")
     input(type="imuxsock" socket="${file('log')}")
     template(name="t" type="string" string="%protocol-version% %pri-text% %timereported:::date-unixtimestamp% %hostname% %app-name% %msgid%|%msg%\\n")
     action(type="omfile" file="${file('messages')}" template="t")`,
  );
  const child = spawn('rsyslogd', ['-n', '-f', file('conf'), '-i', file('pid')], { stdio: 'ignore' });
  const closed = once(child, 'close');
  stop = () => (child.kill('SIGKILL') ? closed : Promise.resolve());
  await until('rsyslog listens', () => existsSync(file('log')));
});

afterAll(async () => {
  await stop();
  rmSync(directory, { recursive: true });
});

function entryOf(requestId: string, seq: number): AuditView {
  const actor = { name: 'user:ada', from: '10.0.0.9', via: 'cli' } as const;
  const fields = { action: 'user.update', target: { kind: 'user' }, detail: 'é\n<13>1 forged' };
  return {
    id: '1.0',
    logIndex: 1,
    seq,
    atMs: 1_800_000_000_000,
    actor,
    ...fields,
    outcome: 'denied',
    requestId,
  };
}

const MESSAGE = syslogMessage(entryOf('other', 0), 'h1');

test.each(['tcp', 'tls', 'udp'] as const)(
  'rsyslog parses the entries that arrive over %s',
  async (protocol) => {
    const entries = Array.from({ length: 100 }, (_, seq) => entryOf(protocol, seq));
    await sendSyslog(
      { protocol, host: hosts[protocol], caPem },
      entries.map((entry) => syslogMessage(entry, 'h1')),
      OPTIONS,
    );
    const lines = (): string[] =>
      readFileSync(file('messages'), 'utf8')
        .split('\n')
        .filter((line) => line.endsWith(`"${protocol}"}`));
    await until('all are written', () => lines().length === entries.length);
    expect(lines()).toEqual(
      entries.map((entry) => `1 audit.warning 1800000000 h1 skep-audit user.update|${JSON.stringify(entry)}`),
    );
  },
);

test('fails for an untrusted certificate, and for plain text to a TLS port', async () => {
  await expect(sendSyslog({ protocol: 'tls', host: hosts.tls }, [MESSAGE], OPTIONS)).rejects.toThrow(
    /self-signed/,
  );
  await expect(sendSyslog({ protocol: 'tcp', host: hosts.tls }, [MESSAGE], OPTIONS)).rejects.toThrow(
    /cannot send/,
  );
});

test.each(['tcp', 'tls', 'udp'] as const)('fails if nothing listens on %s', async (protocol) => {
  const host = `127.0.0.1:${String(await reservePort())}`;
  await expect(sendSyslog({ protocol, host }, [MESSAGE], OPTIONS)).rejects.toThrow(/ECONNREFUSED/);
});

test.each<[string, (socket: Socket) => void]>([
  [
    'resets the connection after the data',
    (socket) => socket.resume().on('end', () => socket.resetAndDestroy()),
  ],
  ['never reads', () => undefined],
])('fails if the server %s', async (_, accept) => {
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, accept);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const host = `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  await expect(
    sendSyslog({ protocol: 'tcp', host }, [MESSAGE], { ...OPTIONS, timeoutMs: 1000 }),
  ).rejects.toThrow(/cannot send/);
});
