import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, test } from 'vitest';

import { run, waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** The fields of `docker service inspect` that the tests check. */
interface InspectedService {
  readonly Spec: {
    readonly TaskTemplate: {
      readonly ContainerSpec: { readonly Env: unknown; readonly Mounts: unknown };
      readonly Resources: { readonly Limits: { readonly MemoryBytes: number } };
    };
  };
  readonly Endpoint: { readonly Ports: readonly unknown[]; readonly VirtualIPs: readonly unknown[] };
}

/** The unmodified docker CLI against a manager of a real four-host swarm. */
const fixture = new LabFixture({ hosts: 4, managers: 3, isReusable: true });
const docker = (...args: string[]) => fixture.dockerOk('h1', ...args);

async function waitForNoContainers(): Promise<void> {
  await waitUntil(
    'no container left',
    async () => {
      const counts = await Promise.all(
        ['h1', 'h2', 'h3', 'h4'].map((host) => fixture.dockerOk(host, 'ps', '--all', '--quiet')),
      );
      return counts.every((list) => list === '');
    },
    { timeoutMs: 40_000, everyMs: 300 },
  );
}

describe('docker CLI: cluster', () => {
  test('version, info and node ls report the swarm', async () => {
    expect(await docker('version', '--format', '{{.Server.APIVersion}}')).toMatch(/^1\.\d+$/);
    const info = JSON.parse(await docker('info', '--format', '{{json .Swarm}}')) as Record<string, unknown>;
    expect(info).toMatchObject({ LocalNodeState: 'active', ControlAvailable: true, Nodes: 4, Managers: 3 });
    const nodes = (
      await docker('node', 'ls', '--format', '{{.Hostname}} {{.Status}} {{.Availability}} {{.ManagerStatus}}')
    )
      .split('\n')
      .sort();
    expect(nodes).toHaveLength(4);
    expect(nodes.filter((line) => line.includes('Ready Active'))).toHaveLength(4);
    expect(nodes.filter((line) => line.endsWith('Leader'))).toHaveLength(1);
    expect(nodes.filter((line) => line.endsWith('Reachable'))).toHaveLength(2);
  });

  test("a worker rejects swarm commands with Docker's error message", async () => {
    const result = await fixture.docker('h4', 'node', 'ls');
    expect(result.exitCode).toBe(1);
    expect(result.stderr).toContain('This node is not a swarm manager');
  });

  test('sets and shows node labels', async () => {
    await docker('node', 'update', '--label-add', 'zone=east', 'h4');
    expect(await docker('node', 'inspect', 'h4', '--format', '{{.Spec.Labels.zone}}')).toBe('east');
  });
});

describe('docker CLI: services', () => {
  test('creates a service with a network, a port, a constraint, a volume and a limit', async () => {
    await docker('network', 'create', '-d', 'overlay', 'front');
    await docker(
      `service create --stop-grace-period 1s --detach=false --quiet --name web --replicas 6
        --network front --publish 8080:80 --constraint node.role==manager --env GREETING=hello
        --mount type=volume,source=data,target=/data --limit-memory 64m
        --update-monitor 1s --rollback-monitor 1s`,
      fixture.image,
      'sh',
      '-c',
      'mkdir -p /www; hostname > /www/index.html; exec httpd -f -p 80 -h /www',
    );
    await fixture.waitReplicas('h1', 'web', '6/6');
    const tasks = (
      await docker('service', 'ps', 'web', '--no-trunc', '--format', '{{.Node}} {{.CurrentState}} {{.Error}}')
    ).split('\n');
    expect(tasks, tasks.join('\n')).toHaveLength(6);
    for (const line of tasks) {
      expect(line).toMatch(/^h[123] Running/);
    }
  });

  test('a host without a task balances the published port over all tasks', async () => {
    const url = `http://${fixture.lab.host('h4').paths.address}:8080/?[1-30]`;
    const hostnames = async (): Promise<Set<string>> =>
      new Set((await fixture.client('curl', '-s', '--noproxy', '*', url)).stdout.match(/\S+/g));
    await expect.poll(hostnames).toHaveProperty('size', 6);
  });

  test('inspect returns the requested spec', async () => {
    const [service] = JSON.parse(await docker('service', 'inspect', 'web')) as [InspectedService];
    const container = service.Spec.TaskTemplate.ContainerSpec;
    expect(container.Env).toEqual(['GREETING=hello']);
    expect(container.Mounts).toEqual([{ Type: 'volume', Source: 'data', Target: '/data' }]);
    expect(service.Spec.TaskTemplate.Resources.Limits.MemoryBytes).toBe(64 * 1024 ** 2);
    expect(service.Endpoint.Ports[0]).toMatchObject({
      PublishedPort: 8080,
      TargetPort: 80,
      PublishMode: 'ingress',
    });
    expect(service.Endpoint.VirtualIPs.length).toBeGreaterThan(0);
    expect(await docker('service', 'inspect', '--pretty', 'web')).toContain('Replicas:\t6');
  });

  test('scales, updates its image and rolls back', async () => {
    await docker('service', 'scale', '--detach=false', 'web=3');
    await fixture.waitReplicas('h1', 'web', '3/3');
    await docker('service update --quiet --detach=false --update-parallelism 0 --env-add VERSION=2 web');
    expect(await docker('service', 'inspect', 'web', '--format', '{{.UpdateStatus.State}}')).toBe(
      'completed',
    );
    await docker('service update --quiet --detach=false --image', fixture.image, '--force', 'web');
    await docker('service', 'rollback', '--quiet', '--detach=false', 'web');
    await fixture.waitReplicas('h1', 'web', '3/3');
  });

  test('rolls back a change of only the replica count', async () => {
    const running = async () =>
      (await docker('service ps --quiet --filter desired-state=running web')).split('\n');
    await docker('service scale web=4');
    expect(await running()).toHaveLength(4);
    await docker('service rollback --quiet web');
    expect(await running()).toHaveLength(3);
    expect(await docker('service inspect --pretty web')).toMatch(/State:\s+rollback_completed/);
  });

  test('logs include every host', async () => {
    await docker(
      'service create --stop-grace-period 1s --update-monitor 1s --quiet --detach=false --name talk --mode global',
      fixture.image,
      'sh',
      '-c',
      'echo started on $(hostname); exec sleep 1000',
    );
    await waitUntil(
      'four lines',
      async () =>
        (await docker('service', 'logs', 'talk')).split('\n').filter((line) => line.includes('started on'))
          .length === 4,
      { timeoutMs: 30_000, everyMs: 300 },
    );
    const hosts = new Set((await docker('service', 'logs', 'talk')).match(/@h\d/g));
    expect([...hosts].sort()).toEqual(['@h1', '@h2', '@h3', '@h4']);
  });

  test('rm removes services and their tasks', async () => {
    await docker('service', 'rm', 'web', 'talk');
    expect(await docker('service', 'ls', '--quiet')).toBe('');
    await waitForNoContainers();
    await docker('network', 'rm', 'front');
  });

  test('runs a local-only image on all hosts', async () => {
    await docker('create', '--name', 'seed', fixture.image, 'sleep', '1d');
    await docker('commit', 'seed', 'made-here');
    await docker('rm', 'seed');
    await docker(
      'service create --detach=false --quiet --update-monitor 1s --stop-grace-period 1s --mode global --name made made-here',
    );
    await fixture.waitReplicas('h1', 'made', '4/4');
    const format = '{{.Spec.TaskTemplate.ContainerSpec.Image}}';
    expect(await docker('service', 'inspect', 'made', '--format', format)).toMatch(
      /^made-here:latest@sha256:/,
    );
    // The tag exists neither on h4 nor in a registry.
    expect(await fixture.dockerOk('h4', 'pull', 'made-here')).toContain('other nodes in the cluster');
    await docker('service', 'rm', 'made');
    await waitForNoContainers();
  });
});

describe('docker CLI: stacks', () => {
  test('deploys, lists and removes a compose file with a secret and a config', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'skep-stack-'));
    writeFileSync(join(folder, 'key.txt'), 's3cret');
    writeFileSync(
      join(folder, 'stack.yml'),
      [
        'version: "3.8"',
        'services:',
        '  app:',
        `    image: ${fixture.image}`,
        '    command: ["sh", "-c", "cat /run/secrets/key /site.conf; exec sleep 1000"]',
        '    user: "1000"',
        '    stop_grace_period: 1s',
        '    networks: [back]',
        '    secrets: [key]',
        '    configs: [{source: site, target: /site.conf}]',
        '    deploy: {replicas: 2, update_config: {parallelism: 1, order: start-first}}',
        'networks: {back: {driver: overlay}}',
        'secrets: {key: {file: ./key.txt}}',
        'configs: {site: {file: ./key.txt}}',
        '',
      ].join('\n'),
    );
    const deploy = ['stack', 'deploy', '--compose-file', join(folder, 'stack.yml'), 'demo'];
    try {
      await docker(...deploy);
      await fixture.waitReplicas('h1', 'demo_app', '2/2');
      expect(await docker('stack', 'services', 'demo', '--format', '{{.Name}} {{.Replicas}}')).toBe(
        'demo_app 2/2',
      );
      expect((await docker('stack', 'ps', 'demo', '--format', '{{.Name}}')).split('\n')).toHaveLength(2);
      expect(await docker('service', 'logs', '--raw', 'demo_app')).toContain('s3crets3cret');
      expect(await docker('stack ls --format', '{{.Name}} {{.Services}}')).toBe('demo 1');
      expect(await docker('secret inspect --pretty demo_key')).not.toContain('s3cret');
      expect(await docker('config inspect --pretty demo_site')).toMatch(/Data:\ns3cret/);
      const labelled = 'config ls --filter label=com.docker.stack.namespace=demo --format {{.Name}}';
      expect(await docker(labelled)).toBe('demo_site');
      const inUse = await fixture.docker('h1', 'secret rm demo_key');
      expect(inUse.stderr).toContain('is in use by the following service: demo_app');
      await docker(...deploy);
      writeFileSync(join(folder, 'key.txt'), 'changed');
      expect((await fixture.docker('h1', ...deploy)).stderr).toContain('only updates to Labels are allowed');
      await docker('stack', 'rm', 'demo');
      expect(await docker('stack ls --format {{.Name}}')).toBe('');
      await waitUntil(
        'the stack is gone',
        async () => (await docker('network', 'ls', '--filter', 'name=demo_back', '--quiet')) === '',
        { timeoutMs: 40_000, everyMs: 300 },
      );
      expect(await docker('secret', 'ls', '--quiet')).toBe('');
      expect(await docker('config', 'ls', '--quiet')).toBe('');
      // Stack removal returns before its containers stop, and later tests count containers.
      await waitForNoContainers();
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });

  test('secret create and config create read standard input and reject a duplicate name', async () => {
    const socket = fixture.lab.host('h1').paths.dockerSocket;
    for (const kind of ['secret', 'config']) {
      const create = () =>
        run(['docker', '--host', `unix://${socket}`, kind, 'create', 'twice', '-'], { input: 'value' });
      expect((await create()).stdout.trim()).toMatch(/^[0-9a-z]{25}$/);
      expect((await create()).stderr).toMatch(/already exists/);
      await docker(kind, 'rm', 'twice');
    }
  });
});

describe('docker CLI: standalone containers', () => {
  test('run, ps, exec and logs', async () => {
    expect(await fixture.dockerOk('h4', 'run', '--rm', fixture.image, 'echo', 'hello')).toBe('hello');
    const id = await fixture.dockerOk(
      'h4',
      'run -d --name box',
      fixture.image,
      'sh',
      '-c',
      'echo up; exec sleep 1000',
    );
    expect(id).toMatch(/^[0-9a-f]{64}$/);
    expect(await fixture.dockerOk('h4', 'ps', '--format', '{{.Names}}')).toBe('box');
    expect(await fixture.dockerOk('h4', 'exec', 'box', 'sh', '-c', 'echo $((6*7))')).toBe('42');
    expect((await fixture.docker('h4', 'exec', 'box', 'sh', '-c', 'exit 7')).exitCode).toBe(7);
    expect(await fixture.dockerOk('h4', 'logs', 'box')).toBe('up');
    await fixture.dockerOk('h4', 'rm', '--force', 'box');
    expect(await fixture.dockerOk('h4', 'ps', '--all', '--quiet')).toBe('');
  });
});
