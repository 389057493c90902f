import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { buildArchive, buildBusyboxImage } from '@skep/oci/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import {
  ADDRESS,
  docker as skep,
  install,
  installSkipReason,
  systemctl,
  uninstall,
  until,
} from '../testing/installed-host.ts';

/** Runs Skep and Docker Swarm on one host. Docker's routing mesh needs IPVS, which the virtual machine has. */
const CLIENT = 'skep-test-client';
const GATEWAY = '10.98.0.1';

async function shell(script: string, input?: Uint8Array): Promise<string> {
  const result = promisify(execFile)('sh', ['-ec', script]);
  result.child.stdin?.end(input);
  return (await result).stdout.trim();
}

const server = (name: string): string => `mkdir /www; echo ${name} >/www/name; exec httpd -f -h /www`;
const CREATE = 'service create --detach --no-resolve-image --name web --stop-signal KILL -p 8080:80 busybox';

/** Returns who serves the port to a client on this host, and to one on another host. */
const servers = (): Promise<string[]> =>
  Promise.all(
    ['', `ip netns exec ${CLIENT}`].map((prefix) =>
      shell(`${prefix} timeout 10 busybox wget -qO- http://${GATEWAY}:8080/name || echo none`),
    ),
  );
const untilServedBy = (name: string): Promise<void> =>
  until(`a response from ${name}`, async () => (await servers()).every((each) => each === name));

describe.skipIf(installSkipReason() !== undefined)('with Docker Swarm', () => {
  beforeAll(async () => {
    await shell(`ip netns add ${CLIENT}
      ip link add lan0 up type veth peer name eth0 netns ${CLIENT}
      ip address add ${GATEWAY}/24 dev lan0
      ip -n ${CLIENT} address add 10.98.0.2/24 dev eth0
      ip -n ${CLIENT} link set eth0 up`);
    await systemctl('start', 'docker.service');
    await shell('docker load', buildArchive(buildBusyboxImage({}), ['busybox:latest']));
    await shell(
      `docker swarm init --advertise-addr ${GATEWAY}; docker ${CREATE} sh -c '${server('docker')}'`,
    );
    await untilServedBy('docker');
    await install('');
    await skep('swarm', 'init', '--advertise-addr', ADDRESS);
  });

  afterAll(async () => {
    await uninstall();
    await shell(`docker swarm leave --force; ip netns del ${CLIENT}`);
    await systemctl('stop', 'docker.socket', 'docker.service');
  });

  test("leaves a port to Docker's routing mesh, and takes it over when Docker releases it", async () => {
    await skep(...CREATE.split(' '), 'sh', '-c', server('skep'));
    await until('the task', async () => (await skep('service', 'ls', '--format={{.Replicas}}')) === '1/1');
    expect(await servers()).toEqual(['docker', 'docker']);

    // The update that swarm migrate apply sends.
    await shell('docker service update --detach --replicas 0 --publish-rm 80 web');
    await untilServedBy('skep');
  });

  test('gives the port back', async () => {
    await skep('service', 'rm', 'web');
    await shell('docker service update --detach --replicas 1 --publish-add 8080:80 web');
    await untilServedBy('docker');
  });
});
