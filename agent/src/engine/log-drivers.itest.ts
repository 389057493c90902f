import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { until } from '@skep/kernel/testing';
import { freePort } from '@skep/oci/testing';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';

import type { ContainerConfig } from './api/container-config.ts';
import type { LogProblems } from './api/engine-api.ts';
import { StateDb } from './state/state-db.ts';
import { EngineFixture } from './testing/engine-fixture.ts';
import { EngineProcess } from './testing/engine-process.ts';
import {
  journalSocketIn,
  startJournald,
  startReceiver,
  startRsyslog,
  type LogReceiver,
  type ReceivedLog,
  type Rsyslog,
} from './testing/log-receivers.ts';

type Options = Record<string, string>;

const BOTH_STREAMS = 'echo "out é"; echo err >&2';
const WAIT_FOR_GO = 'until [ -e /go ]; do sleep 0.02; done';
const TIMEOUT_MS = 60_000;

const directory = mkdtempSync(join(tmpdir(), 'skep-receivers-'));
const warnings: ReceivedLog[] = [];
let problems: LogProblems | undefined;
let receivers: LogReceiver[] = [];
let fixture: EngineFixture;

beforeAll(async () => {
  fixture = await EngineFixture.create({
    logging: { driver: 'json-file', options: {}, journalSocket: journalSocketIn(`${directory}/run`) },
    log: pino({ level: 'warn' }, { write: (line) => warnings.push(JSON.parse(line) as ReceivedLog) }),
    onLogProblems: (current) => (problems = current),
  });
  await fixture.loadBusybox();
});

afterEach(async () => {
  await Promise.all(receivers.map(({ stop }) => stop()));
  receivers = [];
});

afterAll(async () => {
  const leaked = await fixture.destroy();
  rmSync(directory, { recursive: true });
  expect(leaked).toEqual([]);
});

function start(
  driver: string,
  options: Options,
  script: string,
  more: Partial<ContainerConfig> = {},
): Promise<string> {
  const logging = { driver, options };
  return fixture.start({
    image: 'busybox',
    network: { mode: 'none' },
    cmd: ['sh', '-c', script],
    logging,
    ...more,
  });
}

async function listen(kind: Parameters<typeof startReceiver>[0], port: number): Promise<LogReceiver> {
  const receiver = await startReceiver(kind, port);
  receivers.push(receiver);
  return receiver;
}

/** Waits for `count` selected messages. The timeout applies to a stall, because throughput depends on the machine's load. */
async function received(
  { messages }: LogReceiver,
  count: number,
  isSelected: (message: ReceivedLog) => boolean = () => true,
): Promise<ReceivedLog[]> {
  for (;;) {
    const all = messages();
    const { length } = all;
    // The engine shares this event loop, so a scan of all messages on each poll would slow its delivery.
    if (length >= count && all.filter(isSelected).length >= count) {
      return all.filter(isSelected);
    }
    await until('the next message', () => messages().length > length, TIMEOUT_MS).catch((cause: unknown) => {
      const last = String(all.findLast(isSelected)?.['log']).trim().slice(0, 80);
      const state = JSON.stringify({ received: all.filter(isSelected).length, last, problems });
      throw new Error(`expected ${String(count)} messages: ${state}`, { cause });
    });
  }
}

const rootOf = (id: string): string => `${fixture.root}/data/engine/containers/${id}`;
/** Creates a file in a running container, also while the engine is closed. */
const touch = (pid: number, name: string): void => writeFileSync(`/proc/${String(pid)}/root/${name}`, '');
const pidOf = async (id: string): Promise<number> => (await fixture.engine.containers.inspect(id)).state.pid;
const numbers = (count: number): string[] => Array.from({ length: count }, (_, index) => String(index + 1));
const isFailing = (name: string): Promise<void> =>
  until(`${name} is reported`, () => problems?.failing.includes(name) === true);

describe('json-file', () => {
  test('is the only file that the globs of log shippers match', async () => {
    const id = await start('json-file', { env: 'TEAM' }, 'echo one', { env: ['TEAM=x'] });
    await fixture.engine.containers.wait(id);
    const { log } = (await fixture.engine.containers.inspect(id)).paths;
    expect(readdirSync(dirname(log)).filter((name) => name.includes('log'))).toEqual([`${id}-json.log`]);
    expect(readFileSync(log, 'utf8')).toMatch(
      /^\{"log":"one\\n","stream":"stdout","attrs":\{"TEAM":"x"\},"time":"[\d-]+T[\d:.]+Z"\}\n$/,
    );
  });

  test('has each line once after the engine was killed during the output', async () => {
    const id = await start(
      'json-file',
      {},
      `${WAIT_FOR_GO}; for i in $(seq 0 49); do seq $((i*1000+1)) $((i*1000+1000)); sleep 0.01; done`,
    );
    const pid = await pidOf(id);
    await fixture.close();
    const engine = new EngineProcess(fixture, []);
    await engine.next();
    touch(pid, 'go');
    await until(() => statSync(`${rootOf(id)}/${id}-json.log`).size > 0);
    await engine.kill();
    await until(() => existsSync(`${fixture.root}/run/engine/exits/${id}`));
    await fixture.open();
    expect((await fixture.logText(id)).split('\n')).toEqual([...numbers(50_000), '']);
  });

  test('shows an unfinished line to a follower', async () => {
    const id = await start('json-file', {}, `${WAIT_FOR_GO}; printf 'prompt> '; sleep 1000`);
    const pid = await pidOf(id);
    for await (const { data } of fixture.engine.containers.logs(id, {
      follow: true,
      onOpen: () => touch(pid, 'go'),
    })) {
      expect(data.toString()).toBe('prompt> ');
      break;
    }
    await fixture.remove(id);
  });

  test('a container of version 0.2.0 keeps its log, also while it runs across a restart', async () => {
    const cmd = ['sh', '-c', `echo before; ${WAIT_FOR_GO}; echo during`];
    const { id } = await fixture.engine.containers.create({
      image: 'busybox',
      network: { mode: 'none' },
      cmd,
    });
    await fixture.close();
    const db = StateDb.open(`${fixture.root}/data/engine/state.db`);
    const {
      hasSpool: _,
      config,
      ...record
    } = db.load('container').get(id) as { hasSpool: true; config: object };
    await db.put('container', id, { ...record, config: { ...config, logging: undefined } });
    db.close();
    writeFileSync(`${rootOf(id)}/container.log.1`, '2026-11-21T01:28:05.752988088+02:00 stdout P rot\n');
    writeFileSync(`${rootOf(id)}/container.log`, '2026-11-21T01:28:05.852988088+02:00 stdout F ated\n');
    await (await fixture.open()).containers.start(id);
    const pid = await pidOf(id);
    await fixture.close();
    touch(pid, 'go');
    await (await fixture.open()).containers.wait(id);
    expect(await fixture.logText(id)).toBe('rotated\nbefore\nduring\n');
    expect((await fixture.engine.containers.inspect(id)).paths.log).toBe(`${rootOf(id)}/container.log`);
  });
});

describe('syslog', () => {
  let rsyslog: Rsyslog;
  const tlsFiles = (): Options => ({
    'syslog-tls-ca-cert': rsyslog.certificates.authorityFile,
    'syslog-tls-cert': rsyslog.certificates.certificateFile,
    'syslog-tls-key': rsyslog.certificates.keyFile,
  });

  beforeAll(async () => {
    rsyslog = await startRsyslog(`${directory}/rsyslog`);
  });
  afterAll(() => rsyslog.stop());

  test.each([
    ['udp', 'rfc3164'],
    ['tcp', 'rfc5424micro'],
    ['tls', 'rfc5424'],
    ['unix', ''],
  ] as const)('reaches rsyslog over %s in the format %j', async (protocol, format) => {
    const name = `over-${protocol}`;
    const options = {
      'syslog-address': rsyslog.addresses[protocol],
      'syslog-format': format,
      'syslog-facility': 'local3',
      tag: '{{.Name}}',
      ...(protocol === 'tls' && tlsFiles()),
    };
    const id = await start('syslog', options, BOTH_STREAMS, { name });
    const messages = await received(rsyslog, 2, ({ programname }) => programname === name);
    const version = format.startsWith('rfc5424') ? '1' : '0';
    expect(
      messages.map((each) => [each['pri-text'], each['protocol-version'], String(each['msg']).trim()]).sort(),
    ).toEqual([
      ['local3.err', version, 'err'],
      ['local3.info', version, 'out é'],
    ]);
    expect((await fixture.logText(id)).split('\n').sort()).toEqual(['', 'err', 'out é']);
  });

  test('reports an untrusted certificate', async () => {
    await start('syslog', { 'syslog-address': rsyslog.addresses.tls }, 'echo secret', { name: 'untrusted' });
    await isFailing('untrusted');
    expect(problems?.causes.join()).toMatch(/syslog: \w*(CERT|SIGNATURE)/);
    await fixture.remove('untrusted');
    rmSync(`${fixture.root}/data/engine/log-queue`, { recursive: true });
  });
});

test("journald gets Docker's fields", async () => {
  const journald = await startJournald(`${directory}/run`);
  receivers.push(journald);
  const script = 'echo err >&2; sleep 0.1; printf "%20000s\\n" x; seq 500';
  const options = { labels: 'com.example.note', 'cache-disabled': 'true' };
  const id = await start('journald', options, script, {
    name: 'journal',
    labels: { 'com.example.note': 'a\nb' },
  });
  const messages = await received(journald, 503, ({ CONTAINER_ID_FULL }) => CONTAINER_ID_FULL === id);
  expect(messages.find(({ PRIORITY }) => PRIORITY === '3')).toMatchObject({
    MESSAGE: 'err',
    CONTAINER_NAME: 'journal',
    SYSLOG_IDENTIFIER: id.slice(0, 12),
    IMAGE_NAME: 'busybox',
    COM_EXAMPLE_NOTE: 'a\nb',
  });
  const [first, last, ...rest] = messages.filter(({ PRIORITY }) => PRIORITY === '6');
  expect(first).toMatchObject({ CONTAINER_PARTIAL_MESSAGE: 'true', CONTAINER_PARTIAL_ORDINAL: '1' });
  expect(last).toMatchObject({
    CONTAINER_PARTIAL_LAST: 'true',
    CONTAINER_PARTIAL_ID: first?.['CONTAINER_PARTIAL_ID'],
  });
  expect(rest.map(({ MESSAGE }) => MESSAGE)).toEqual(numbers(500));
  await expect(fixture.logText(id)).rejects.toThrow('does not support reading');
});

test.each([
  ['gelf-tcp', {}, {}],
  ['gelf-udp', {}, { compression: 'gzip' }],
  ['gelf-udp', { 'gelf-compression-type': 'zlib' }, { compression: 'zlib' }],
  ['gelf-udp', { 'gelf-compression-type': 'none' }, { compression: 'none' }],
] as const)('%s with %o carries a message of several datagrams', async (kind, options, expected) => {
  const port = await freePort('127.0.0.1');
  const receiver = await listen(kind, port);
  const address = `${kind.slice('gelf-'.length)}://127.0.0.1:${String(port)}`;
  const script = 'echo é $(head -c 6000 /dev/urandom | base64 -w 0) >&2';
  const id = await start('gelf', { 'gelf-address': address, env: 'TEAM', ...options }, script, {
    env: ['TEAM=x'],
  });
  const [message] = await received(receiver, 1);
  await fixture.engine.containers.wait(id);
  expect(message).toMatchObject({
    ...expected,
    ...{ version: '1.1', host: hostname(), level: 3, _container_id: id, _image_name: 'busybox', _TEAM: 'x' },
    short_message: (await fixture.logText(id)).trimEnd(),
    timestamp: expect.closeTo(Date.now() / 1000, -3),
  });
  expect(message?.['chunks']).not.toBe(1);
});

describe('fluentd', () => {
  /** 10,000 numbered lines of 8 KB, which exceed the buffer of 64 MiB. */
  const FLOOD = `awk 'BEGIN { for (i = 1; i <= 10000; i++) printf "%-8000d\\n", i }'`;
  const logsOf = (messages: readonly ReceivedLog[]): string[] =>
    messages.map(({ log }) => String(log).trim());
  let port = 0;
  let address: Options = {};

  // A container of an earlier test may repeat its last batch, so each test has its own port.
  beforeEach(async () => {
    port = await freePort('127.0.0.1');
    address = { 'fluentd-address': `localhost:${String(port)}` };
  });

  test('continues after the receiver has restarted, with acknowledgements', async () => {
    const first = await listen('fluentd', port);
    const options = { ...address, 'fluentd-request-ack': 'true', 'fluentd-sub-second-precision': 'true' };
    const id = await start('fluentd', options, `echo "out é"; ${WAIT_FOR_GO}; seq 3`, { name: 'acked' });
    expect(await received(first, 1)).toEqual([
      {
        ...{
          tag: id.slice(0, 12),
          container_id: id,
          container_name: '/acked',
          source: 'stdout',
          log: 'out é',
        },
        time: [expect.closeTo(Date.now() / 1000, -3), expect.any(Number)],
      },
    ]);
    await until(() => readFileSync(`${rootOf(id)}/output.spool.cursor`, 'utf8').includes('receiver'));
    await first.stop();
    touch(await pidOf(id), 'go');
    await fixture.engine.containers.wait(id);
    expect(logsOf(await received(await listen('fluentd', port), 3))).toEqual(numbers(3));
  });

  test('delivers the log of a removed container after a restart of the engine', async () => {
    const id = await start('fluentd', address, 'seq 999; printf 1000', { autoRemove: true });
    await until(() => !existsSync(rootOf(id)));
    await fixture.close();
    const receiver = await listen('fluentd', port);
    await fixture.open();
    expect(logsOf(await received(receiver, 1000))).toEqual(numbers(1000));
    await until(() => readdirSync(`${fixture.root}/data/engine/log-queue`).length === 0);
  });

  test('with mode=blocking, blocks a container while the receiver is absent, and loses nothing', async () => {
    const script = `${FLOOD}; ${FLOOD}`;
    const options = { ...address, mode: 'blocking' };
    const [id, killed] = [
      await start('fluentd', options, `${script}; cat`, {
        name: 'blocked',
        openStdin: true,
        stdinOnce: true,
      }),
      await start('fluentd', { ...options, tag: 'killed' }, script),
    ];
    const sizeOf = (each: string): number => statSync(`${rootOf(each)}/output.spool`).size;
    await until(() => Math.min(sizeOf(id), sizeOf(killed)) > 64 * 1024 ** 2, TIMEOUT_MS);
    problems = undefined;
    await isFailing('blocked');
    expect(problems).toMatchObject({ causes: ['fluentd: ECONNREFUSED'] });
    expect(sizeOf(id)).toBeLessThan(20_000 * 8000);
    await fixture.remove(killed);
    rmSync(`${fixture.root}/data/engine/log-queue`, { recursive: true });
    const receiver = await listen('fluentd', port);
    const messages = await received(receiver, 20_000, ({ tag }) => tag !== 'killed');
    expect(logsOf(messages)).toEqual([...numbers(10_000), ...numbers(10_000)]);
    await until(() => statSync(`${rootOf(id)}/output.spool`).blocks * 512 < 1024 ** 2);
    // The backpressure has not closed the input.
    expect((await fixture.engine.containers.inspect(id)).state.status).toBe('running');
  });

  test('by default, an absent receiver blocks nothing, and the node keeps the complete log', async () => {
    const options = { ...address, 'cache-max-size': '-1' };
    const id = await start('fluentd', options, `${FLOOD}; ${WAIT_FOR_GO}; echo last`, { name: 'unblocked' });
    await until(() => problems?.dropping.includes('unblocked') === true, TIMEOUT_MS);
    touch(await pidOf(id), 'go');
    await fixture.engine.containers.wait(id);
    const receiver = await listen('fluentd', port);
    await until(() => logsOf(receiver.messages()).at(-1) === 'last', TIMEOUT_MS);
    expect(receiver.messages().length).toBeLessThan(10_000);
    expect((await fixture.logText(id)).split('\n')).toHaveLength(10_002);
  });

  test('with mode=non-blocking, drops and counts the lines beyond the buffer', async () => {
    const options = { ...address, mode: 'non-blocking', 'max-buffer-size': '100k' };
    const id = await start('fluentd', options, FLOOD, { name: 'dropping' });
    await fixture.engine.containers.wait(id);
    await until(() => problems?.dropping.includes('dropping') === true);
    const spool = `${rootOf(id)}/output.spool`;
    await until(() => statSync(spool).blocks * 512 < 500_000);
    const receiver = await listen('fluentd', port);
    await until(() => logsOf(receiver.messages()).at(-1) === '10000');
    // Closing logs the counts that are still pending.
    await fixture.close();
    await fixture.open();
    const counts = warnings.filter(({ containerId, lines }) => containerId === id && lines !== undefined);
    const delivered = new Set(logsOf(receiver.messages())).size;
    expect(delivered).toBeLessThan(100);
    expect(counts.reduce((sum, { lines }) => sum + Number(lines), delivered)).toBe(10_000);
  });
});
