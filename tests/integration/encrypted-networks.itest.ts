import { spawn } from 'node:child_process';

import { afterAll, expect, test, vi } from 'vitest';

import { LabFixture } from './lab-fixture.ts';

/** Encrypted networks in a cluster. The failure modes of the data path are in agent/src/network/encryption.itest.ts. */
const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });
const WAIT = { timeout: 60_000, interval: 100 };
const stops: (() => void)[] = [];

/** Starts a program, and returns its input and a function that returns its output so far. */
function start(command: string, ...args: string[]): { write: (text: string) => void; output: () => string } {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'ignore'] });
  let output = '';
  child.stdout.on('data', (data: Buffer) => (output += data.toString('latin1')));
  stops.push(() => child.kill());
  return { write: (text) => child.stdin.write(text), output: () => output };
}

afterAll(() => stops.forEach((stop) => stop()));

test('the switch sees no payload of an encrypted network, and a connection survives a key rotation', async () => {
  const netns = `--net=/run/netns/${fixture.lab.switch.netns}`;
  const capture = start(
    'nsenter',
    netns,
    'tcpdump',
    '-i',
    'switch',
    '--immediate-mode',
    '-U',
    '-w',
    '-',
    'udp',
  );
  await fixture.dockerOk('h1', 'network create -d overlay --attachable --opt encrypted wg-secret');
  await fixture.dockerOk('h1', 'network create -d overlay --attachable wg-plain');
  await fixture.dockerOk(
    'h1',
    `service create --detach --name wg-echo --constraint node.hostname==h2 --stop-signal KILL --endpoint-mode dnsrr
      --network name=wg-secret,alias=secret --network name=wg-plain,alias=plain`,
    fixture.image,
    ...['nc', '-ll', '-p', '7000', '-e', 'cat'],
  );
  await fixture.waitReplicas('h1', 'wg-echo', '1/1');
  const connect = (name: string): ReturnType<typeof start> =>
    start(
      'docker',
      ...['--host', `unix://${fixture.lab.host('h1').paths.dockerSocket}`, 'run', '-i', `--name=wg-${name}`],
      ...[`--network=wg-${name}`, fixture.image, 'sh', '-c'],
      `until nc ${name} 7000 -e true; do sleep 0.1; done; exec nc ${name} 7000`,
    );
  const [secret, plain] = [connect('secret'), connect('plain')];
  const echo = async (connection: typeof secret, text: string): Promise<void> => {
    connection.write(`${text}\n`);
    await vi.waitFor(() => expect(connection.output()).toContain(text), WAIT);
  };
  const keys = async (): Promise<string[]> => {
    const format = '{{index .Description.Engine.Labels "skep.wireguard"}}';
    const labels = await fixture.dockerOk('h1', 'node', 'inspect', '--format', format, 'h1', 'h2');
    return labels.split('\n').map((label) => label.split(',')[0] ?? '');
  };

  await echo(secret, 'confidential-before');
  const before = await keys();
  expect(await fixture.swarmOk('h1', 'network rotate-keys')).toContain('New keys: 2 of 2 nodes');
  expect(new Set([...before, ...(await keys())]).size).toBe(4);
  await echo(secret, 'confidential-after');

  // The control: once its payload is in the capture, all earlier packets are too.
  await vi.waitFor(async () => {
    await echo(plain, 'public-control');
    expect(capture.output().includes('public-control')).toBe(true);
  }, WAIT);
  expect(capture.output().includes('confidential')).toBe(false);

  await fixture.dockerOk('h1', 'rm --force wg-secret wg-plain');
  await fixture.dockerOk('h1', 'service rm wg-echo');
  await vi.waitFor(() => fixture.dockerOk('h1', 'network rm --force wg-secret wg-plain'), WAIT);
});
