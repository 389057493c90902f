import { resolve } from 'node:path';

import { beforeAll, expect, test } from 'vitest';

import { createClient, type Client } from '@skep/contract';
import { testSize } from '@skep/kernel/testing';
import { callSocket, must, run } from '@skep/lab';

import { NAMES } from '../../compose/stack-files.ts';
import { LabFixture } from '../../integration/lab-fixture.ts';
import { Deployment, type Cluster } from './deployment.ts';
import { coveringFiles, readKeysByFile } from './key-cover.ts';
import { thisMachine } from './machine.ts';
import { ResourceLimiter } from './resource-limiter.ts';
import { HOST_FOLDERS } from './stub.ts';

/**
 * Deploys compose files modelled on popular programs to a real cluster, and checks each setting from inside the containers.
 * The gate deploys a subset that uses every compose key, and soak deploys all files. SKEP_COMPOSE_FILES=ghost,gitea selects
 * files by name.
 */
const fixture = new LabFixture({ hosts: 3, managers: 1, readsHistory: false });
const selected = process.env['SKEP_COMPOSE_FILES']?.split(',').map((name) => `${name}.yaml`);
const FILES = selected ?? testSize({ gate: coveringFiles(readKeysByFile()), soak: NAMES });
const STACKS_MAX = testSize({ gate: 8, soak: 20 });
const ROOT = resolve(import.meta.dirname, '../../..');
const runs = new Map<string, Promise<void>>();

/** Returns an API client for a host's socket, which authenticates as an administrator. */
function clientOf(socket: string): Client {
  return createClient(async ({ method, path, body }) => {
    const request = { method, path, ...(body === undefined ? {} : { body: JSON.parse(body) as unknown }) };
    const response = await callSocket(socket, request);
    return { status: response.status, body: JSON.stringify(response.body) };
  });
}

async function clusterOf(client: Client): Promise<Cluster> {
  const nodes = (await client.call('listNodes')).items;
  const hosts = fixture.report.hosts;
  return {
    client,
    parser: new ResourceLimiter(1),
    image: fixture.image,
    machine: thisMachine(),
    probe: async (ports, location) => {
      const name = nodes.find(({ id }) => id === location?.nodeId)?.description?.hostname;
      const host = hosts.find((one) => one.name === name) ?? hosts.at(-1)!;
      const script = 'ip=$1; shift; for port in "$@"; do busybox nc -w 5 $ip $port </dev/null || echo; done';
      const argv = ['sh', '-c', script, 'probe', location?.address ?? host.ip, ...ports.map(String)];
      const { lab } = fixture;
      const result = await run(
        location?.address === undefined ? lab.client(argv) : lab.host(host.name).enter(argv),
      );
      return result.stdout.split('\n').slice(0, -1);
    },
  };
}

beforeAll(async () => {
  const cluster = await clusterOf(clientOf(fixture.lab.host('h1').paths.apiSocket));
  const deployments = FILES.map((file) => ({ file, deployment: new Deployment(file, cluster) }));
  const folders = deployments.flatMap(({ deployment }) => deployment.hostFolders);
  const script = [
    'cd "$1"',
    `for top in ${HOST_FOLDERS.join(' ')}; do mount -t tmpfs tmpfs $top; done`,
    'mkdir -p "$@"',
    // The hosts run their programs from the checkout, which may be in a folder that is now hidden.
    '[ . -ef "$1" ] || mount --no-canonicalize --rbind . "$1"',
  ].join('\n');
  for (const { name } of fixture.report.hosts) {
    await must(fixture.lab.host(name).enter(['sh', '-ec', script, 'make', ROOT, ...folders]));
    for (const volume of new Set(deployments.flatMap(({ deployment }) => deployment.externalVolumes))) {
      await fixture.dockerOk(name, 'volume', 'create', volume);
    }
  }
  const limiter = new ResourceLimiter(STACKS_MAX);
  for (const { file, deployment } of deployments) {
    const deploymentRun = limiter.take(deployment.wants, () => deployment.run());
    // The test of this file awaits the promise and reports its failure.
    deploymentRun.catch(() => undefined);
    runs.set(file, deploymentRun);
  }
});

test.each(FILES)(
  '%s',
  async (file) => {
    await runs.get(file);
  },
  300_000,
);

test('leaves no containers on the hosts', async () => {
  await Promise.allSettled(runs.values());
  for (const { name } of fixture.report.hosts) {
    const remaining = (): Promise<string> =>
      fixture.dockerOk(name, 'ps', '--all', '--format', '{{.Names}} {{.Status}}');
    await expect.poll(remaining, { timeout: 20_000, interval: 500 }).toBe('');
  }
});
