import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { benchOptions, median, until, type BenchFigure } from '@skep/kernel/testing';
import { buildArchive, buildBusyboxImage } from '@skep/oci/testing';

import { BenchHost } from './bench-host.ts';

/**
 * Measures how many log lines per second each driver collects, against dockerd. The time runs from the container's start
 * until it has exited and its log is complete, or until the receiver has the last line. Each round counts the lines.
 */
const PORT = '5140';
const MARK = 'a-log-line';
/** 100 bytes with the newline. */
const LINE = `${MARK} `.padEnd(99, 'x');
const DRIVERS: Readonly<Record<string, string | undefined>> = {
  'json-file': undefined,
  local: undefined,
  syslog: 'syslog-address',
  fluentd: 'fluentd-address',
  gelf: 'gelf-address',
};

const flags = benchOptions() as {
  readonly json: boolean;
  readonly 'no-peer': boolean;
  readonly only: readonly string[];
  readonly lines: number;
  readonly rounds: number;
  readonly folder: string;
};
const root = mkdtempSync(join(flags.folder, 'skep-bench-'));

/** Starts a receiver that stores the bytes of one TCP connection. `closed` resolves when that connection ends. */
async function listen(host: BenchHost, file: string): Promise<{ readonly closed: Promise<unknown> }> {
  const closed = host.run(
    host.enter([
      'socat',
      '-u',
      '-b',
      '262144',
      `TCP-LISTEN:${PORT},bind=127.0.0.1,reuseaddr`,
      `CREATE:${file}`,
    ]),
  );
  await until(async () => (await host.run(host.enter(['ss', '-Hltn']))).output.includes(`:${PORT}`));
  return { closed };
}

async function linesPerSecond(host: BenchHost, driver: string): Promise<number> {
  const file = join(root, 'received');
  const option = DRIVERS[driver];
  const receiver = option === undefined ? undefined : await listen(host, file);
  const setting = option === undefined ? 'max-size=10g' : `${option}=tcp://127.0.0.1:${PORT}`;
  // The command is in a variable, because GELF messages contain the command line.
  const id = await host.docker(
    ...['create', '--network', 'none', '--log-driver', driver, '--log-opt', setting, '--env', `LINE=${LINE}`],
    ...['busybox', 'sh', '-c', `yes "$LINE" | head -n ${String(flags.lines)}`],
  );
  const startMs = performance.now();
  await host.call('POST', `/containers/${id}/start`);
  await Promise.all([host.call('POST', `/containers/${id}/wait`), receiver?.closed]);
  const seconds = (performance.now() - startMs) / 1000;
  const read = receiver === undefined ? `docker -H ${host.address} logs ${id}` : `cat ${file}`;
  const { output } = await host.run(['sh', '-c', `${read} | grep -ao ${MARK} | wc -l`]);
  await host.remove([id]);
  if (Number(output) !== flags.lines) {
    throw new Error(`${host.name}, ${driver}: ${output.trim()} of ${String(flags.lines)} lines arrived`);
  }
  return flags.lines / seconds;
}

async function measure(hosts: readonly BenchHost[], driver: string): Promise<BenchFigure> {
  const rates = hosts.map((): number[] => []);
  for (let round = 0; round < flags.rounds; round += 1) {
    for (const [index, host] of hosts.entries()) {
      rates[index]?.push(await linesPerSecond(host, driver));
    }
  }
  const [value = Number.NaN, docker] = rates.map((each) => median(each));
  if (!flags.json) {
    const peer = docker === undefined ? '' : `, docker ${docker.toFixed(0)}`;
    console.log(`${driver}: skep ${value.toFixed(0)}${peer} lines/s (goal 100,000)`);
  }
  const peer = docker === undefined ? {} : { peer: { name: 'Docker', value: docker } };
  return { work: `log lines, ${driver}`, unit: '/s', goal: '100,000/s', value, ...peer };
}

const hosts = [await BenchHost.skep(`${root}-s`)];
try {
  if (!flags['no-peer'] && spawnSync('dockerd', ['--version']).status === 0) {
    hosts.push(await BenchHost.docker(`${root}-d`));
  }
  const archive = join(root, 'busybox.tar');
  writeFileSync(archive, buildArchive(buildBusyboxImage(), ['busybox:latest']));
  await Promise.all(hosts.map((host) => host.docker('load', '-qi', archive)));
  const table: BenchFigure[] = [];
  for (const driver of flags.only) {
    table.push(await measure(hosts, driver));
  }
  if (flags.json) {
    console.log(JSON.stringify({ table }));
  }
} finally {
  await Promise.all(hosts.map((host) => host.stop()));
  rmSync(root, { recursive: true, force: true });
}
