import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

import { Lab } from '../lab/lab.ts';
import { mustCall } from '../lab/local-api.ts';
import { REGISTRY } from '../lab/paths.ts';
import type { HostEngine } from '../lab/program.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Gives each dockerd a private /run, because some of its paths there are not configurable. */
const PRIVATE_RUN_SCRIPT = 'mount -t tmpfs tmpfs /run && exec "$@"';

/** Runs dockerd on the lab's hosts. The benchmarks use the same API for both engines. */
const DOCKER_ENGINE: HostEngine = {
  pathsOf: (host) => ({
    ...host,
    apiSocket: host.dockerSocket,
    agentPidFile: join(host.runRoot, 'docker.pid'),
  }),
  argvOf: (host) => [
    ...['sh', '-c', PRIVATE_RUN_SCRIPT, 'sh', 'dockerd', '--storage-driver=overlay2', '--log-level=error'],
    `--host=unix://${host.dockerSocket}`,
    `--pidfile=${host.agentPidFile}`,
    `--data-root=${host.dataRoot}`,
    `--exec-root=${join(host.runRoot, 'exec')}`,
    `--cgroup-parent=${host.cgroup}`,
    `--insecure-registry=${REGISTRY}`,
  ],
};

/** Reports whether dockerd is installed. */
export function hasDocker(): boolean {
  return spawnSync('dockerd', ['--version']).status === 0;
}

/** Runs `work` on a Docker Swarm cluster in a temporary lab. */
export async function withDockerLab<T>(
  size: { readonly hosts: number; readonly managers: number },
  name: string,
  work: (lab: Lab) => Promise<T>,
): Promise<T> {
  return withTemporaryLab({ ...size, isBare: true, engine: DOCKER_ENGINE }, name, async (lab) => {
    await formSwarm(lab, size.managers);
    return work(lab);
  });
}

/** Starts a Docker Swarm cluster. The caller removes the lab. */
export async function startDockerLab(hosts: number, name: string): Promise<Lab> {
  const lab = await Lab.up({ hosts, managers: 1, isBare: true, engine: DOCKER_ENGINE }, name);
  await formSwarm(lab, 1).catch(async (error: unknown) => {
    await lab.down();
    throw error;
  });
  return lab;
}

async function formSwarm(lab: Lab, managers: number): Promise<void> {
  const [first, ...others] = lab.hosts;
  if (first === undefined) {
    return;
  }
  const { dockerSocket, address } = first.paths;
  const addresses = (advertised: string): object => ({
    ListenAddr: '0.0.0.0:2377',
    AdvertiseAddr: advertised,
  });
  await mustCall(dockerSocket, { method: 'POST', path: '/swarm/init', body: addresses(address) });
  const { JoinTokens } = (await mustCall(dockerSocket, { method: 'GET', path: '/swarm' })) as {
    readonly JoinTokens: { readonly Worker: string; readonly Manager: string };
  };
  for (const [index, { paths }] of others.entries()) {
    const JoinToken = index + 1 < managers ? JoinTokens.Manager : JoinTokens.Worker;
    const body = { ...addresses(paths.address), RemoteAddrs: [`${address}:2377`], JoinToken };
    await mustCall(paths.dockerSocket, { method: 'POST', path: '/swarm/join', body });
  }
}
