import { errorMessage } from '@skep/kernel';
import { benchOptions, median, type BenchFigure } from '@skep/kernel/testing';

import { must, run } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { namespaceName } from '../lab/paths.ts';
import { waitUntil } from '../lab/processes.ts';
import {
  ECHO_PORT,
  createOverlayPath,
  traffic,
  withEchoServer,
  withServer,
  type NetworkPath,
  type TrafficEndpoint,
} from './network-paths.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Compares the TCP throughput of an encrypted overlay network with a bare WireGuard link between the same hosts. */
const SINK_PORT = '7000';
const BARE_PORT = '51820';
const BARE_PREFIX = '192.168.97';

const flags = benchOptions() as { readonly json: boolean; readonly rounds: number; readonly seconds: number };

/** Creates a namespace that holds only a WireGuard device, with WireGuard's default MTU. The lab's teardown removes it. */
async function createBareEndpoint(lab: Lab, index: 0 | 1, keys: readonly string[]): Promise<TrafficEndpoint> {
  const [local, remote] = [lab.host(`h${String(index + 1)}`), lab.host(`h${String(2 - index)}`)];
  const netns = namespaceName(lab.paths.name, `bare${String(index + 1)}`);
  const device = `benchwg${String(index + 1)}`;
  const address = `${BARE_PREFIX}.${String(index + 1)}`;
  const enter = ['nsenter', `--net=/run/netns/${netns}`];
  if ((await run(local.enter(['ip', 'link', 'add', device, 'type', 'wireguard']))).exitCode !== 0) {
    // In its own session, like that of swarmd: Linux shares CPU time by session, which changes the throughput.
    await must(local.enter(['setsid', 'wireguard-go', device]));
  }
  await must(['ip', 'netns', 'add', netns]);
  await must(['ip', '-n', local.paths.netns, 'link', 'set', device, 'netns', netns]);
  const config = [
    ...['[Interface]', `PrivateKey = ${keys[index] ?? ''}`, `ListenPort = ${BARE_PORT}`, '[Peer]'],
    `PublicKey = ${await must(['wg', 'pubkey'], { input: keys[1 - index] ?? '' })}`,
    ...[`Endpoint = ${remote.paths.address}:${BARE_PORT}`, `AllowedIPs = ${BARE_PREFIX}.0/24`, ''],
  ];
  // Through a pipe, because /dev/stdin cannot be opened if it is a socket.
  await must([...enter, 'sh', '-c', `cat | wg setconf ${device} /dev/stdin`], { input: config.join('\n') });
  await must(['ip', '-n', netns, '-batch', '-'], {
    input: `link set lo up\nlink set ${device} up\naddress add ${address}/24 dev ${device}\n`,
  });
  return { enter, address };
}

async function untilReachable({ near, far }: NetworkPath): Promise<void> {
  const isReachable = (): Promise<boolean> =>
    traffic(near, ['ask', far.address, String(ECHO_PORT), '1']).then(
      () => true,
      () => false,
    );
  await withEchoServer(far, () => waitUntil(`${far.address} responds`, isReachable, { timeoutMs: 30_000 }));
}

async function gigabitsOf({ near, far }: NetworkPath): Promise<number> {
  const { served } = await withServer(far, ['sink', 'tcp', SINK_PORT], () =>
    traffic(near, ['send', 'tcp', far.address, SINK_PORT, String(flags.seconds)]),
  );
  return (JSON.parse(await served()) as { readonly bitsPerSecond: number }).bitsPerSecond / 1e9;
}

/** Interleaves the paths, so that background load affects them equally. */
async function measure(lab: Lab): Promise<{ readonly overlay: number[]; readonly bare: number[] }> {
  const keys = [await must(['wg', 'genkey']), await must(['wg', 'genkey'])];
  const paths = {
    overlay: (await createOverlayPath(lab, { encrypted: '' })).overlay,
    bare: { near: await createBareEndpoint(lab, 0, keys), far: await createBareEndpoint(lab, 1, keys) },
  };
  await untilReachable(paths.overlay);
  await untilReachable(paths.bare);
  const results = { overlay: [] as number[], bare: [] as number[] };
  for (let round = 0; round < flags.rounds; round += 1) {
    for (const name of ['overlay', 'bare'] as const) {
      const gigabits = await gigabitsOf(paths[name]);
      results[name].push(gigabits);
      process.stderr.write(`  ${name}: ${gigabits.toFixed(2)} Gbit/s\n`);
    }
  }
  return results;
}

try {
  const results = await withTemporaryLab({ hosts: 2, managers: 1, isBare: false }, 'encryption', measure);
  const [ours, bare] = [median(results.overlay), median(results.bare)];
  const figure: BenchFigure = {
    work: 'tcp throughput on an encrypted network',
    unit: 'Gbit/s',
    value: ours,
    peer: { name: 'bare WireGuard', value: bare },
    goal: '0.9x',
  };
  console.log(
    flags.json
      ? JSON.stringify({ ...results, table: [figure] })
      : `encrypted network ${ours.toFixed(2)} Gbit/s, bare WireGuard ${bare.toFixed(2)} Gbit/s, ratio ${(ours / bare).toFixed(2)}`,
  );
} catch (error) {
  console.error(`encryption: ${errorMessage(error)}`);
  process.exitCode = 1;
}
