import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { findDebianClient } from '@skep/lab/clients';
import { SwarmdFixture, hasDockerCli, type CliResult } from '../testing/swarmd-fixture.ts';

const FILE = `
services:
  db:
    image: busybox
    command: sh -c 'sleep 1; echo ready > /state/db; exec sleep 1000'
    volumes: ["state:/state"]
    healthcheck: { test: ["CMD", "test", "-f", "/state/db"], interval: 200ms, retries: 50 }
    stop_grace_period: 0s
  migrate:
    image: busybox
    command: sh -c 'cat /state/db > /state/migrated'
    volumes: ["state:/state"]
    depends_on: { db: { condition: service_healthy } }
  web:
    build: web
    environment: ["NAME=\${NAME:-shop}"]
    ports: ["8080:80"]
    volumes: ["state:/state:ro"]
    configs: [{ source: motto, target: /www/motto }]
    depends_on: { migrate: { condition: service_completed_successfully } }
    stop_grace_period: 0s
configs: { motto: { content: "all is well" } }
volumes: { state: {} }
`;
const DOCKERFILE = `
FROM busybox
HEALTHCHECK --interval=200ms --retries=50 CMD wget -qO- http://127.0.0.1/name
CMD mkdir -p /www && cp /state/migrated /www/ && echo $NAME > /www/name && exec httpd -f -p 80 -h /www
`;

const plugin = hasDockerCli() ? findDebianClient('compose-of-today') : undefined;
const builder = hasDockerCli() ? findDebianClient('buildx-of-today') : undefined;

/** Runs the current `docker compose` plugin with a project whose services depend on each other. */
describe.skipIf(plugin === undefined)('Compose 2', () => {
  let host: SwarmdFixture;
  let project: string;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    await host.addPlugin(plugin ?? '');
    await host.addPlugin(builder ?? '');
    project = join(host.root, 'shop');
    mkdirSync(join(project, 'web'), { recursive: true });
    writeFileSync(join(project, 'compose.yaml'), FILE);
    writeFileSync(join(project, 'web', 'Dockerfile'), DOCKERFILE);
  });

  afterAll(async () => {
    await host.stop();
  });

  function run(...args: readonly string[]): Promise<CliResult> {
    return host.docker(['compose', '--ansi=never', ...args], {
      directory: project,
      timeoutMs: 90_000,
    });
  }

  async function compose(...args: readonly string[]): Promise<string> {
    const result = await run(...args);
    expect(result, `docker compose ${args.join(' ')}: ${result.stderr}`).toMatchObject({ code: 0 });
    return result.stdout.trimEnd();
  }

  test('up --wait builds, starts services in dependency order and returns when all are healthy', async () => {
    await compose('up', '--wait');
    const format = '{{.Service}} {{.State}} {{.Health}}';
    expect((await compose('ps', '--format', format)).split('\n').sort()).toEqual([
      'db running healthy',
      'web running healthy',
    ]);
    expect(await compose('ps', '-a', '--format', '{{.Service}} {{.ExitCode}}', 'migrate')).toBe('migrate 0');
    expect(await compose('port', 'web', '80')).toBe('0.0.0.0:8080');
  });

  test('services resolve each other and see configs and shared volumes', async () => {
    for (const [file, content] of [
      ['migrated', 'ready'],
      ['name', 'shop'],
      ['motto', 'all is well'],
    ]) {
      expect(await compose('exec', 'db', 'wget', '-qO-', `http://web/${String(file)}`)).toBe(content);
    }
    expect((await run('exec', 'db', 'sh', '-c', 'exit 7')).code).toBe(7);
  });

  test('logs, top, images, cp, events and run', async () => {
    expect(
      await compose('run', '--rm', '--no-deps', '-e', 'NAME=once', 'web', 'sh', '-c', 'echo $NAME'),
    ).toBe('once');
    writeFileSync(join(project, 'sent'), 'content');
    await compose('cp', 'sent', 'db:/tmp/sent');
    expect(await compose('exec', 'db', 'cat', '/tmp/sent')).toBe('content');
    expect(await compose('top', 'db')).toContain('sleep 1000');
    expect(await compose('images', 'web')).toMatch(/shop-web +latest/);
    await compose('exec', 'db', 'sh', '-c', 'echo said > /proc/1/fd/1');
    await expect.poll(() => compose('logs', 'db'), { timeout: 20_000 }).toMatch(/db-1 +\| said$/);
  });

  test('a second up changes nothing, and recreates only changed services', async () => {
    const ids = (): Promise<string[]> => Promise.all(['db', 'web'].map((name) => compose('ps', '-q', name)));
    const before = await ids();
    await compose('up', '--wait');
    expect(await ids()).toEqual(before);
    writeFileSync(join(project, '.env'), 'NAME=market\n');
    await compose('up', '--wait');
    const after = await ids();
    expect([after[0] === before[0], after[1] === before[1]]).toEqual([true, false]);
    expect(await compose('exec', 'db', 'wget', '-qO-', 'http://web/name')).toBe('market');
  });

  test('runs the remaining project commands, from ls to create', async () => {
    const states = async (): Promise<string> =>
      (await compose('ps', '-a', '--format', '{{.Service}} {{.State}}', 'db', 'web'))
        .split('\n')
        .sort()
        .join();
    expect(await compose('ls', '--format', 'json')).toContain('"Name":"shop"');
    expect(await compose('volumes', '--format', '{{.Name}}')).toBe('shop_state');
    expect(await compose('stats', '--no-stream', '--format', '{{.Name}}', 'db')).toBe('shop-db-1');
    await compose('pause', 'db');
    expect(await states()).toBe('db paused,web running');
    await compose('unpause', 'db');
    await compose('kill', 'web');
    await compose('stop', 'db');
    expect(await states()).toBe('db exited,web exited');
    await compose('start');
    await compose('restart', 'db');
    expect(await states()).toBe('db running,web running');
    await compose('scale', 'db=2');
    expect((await compose('ps', '-q', 'db')).split('\n')).toHaveLength(2);
    await compose('commit', 'web', 'shop-kept');
    await compose('export', '-o', 'web.tar', 'web');
    expect(readFileSync(join(project, 'web.tar')).includes('www/name')).toBe(true);
    await host.ok('rmi', 'shop-kept');
    await compose('rm', '-f', '-s', 'migrate');
    await compose('create', 'migrate');
    expect(await compose('ps', '-a', '--format', '{{.State}}', 'migrate')).toBe('created');
  });

  test('up --wait fails when a service never becomes healthy', async () => {
    writeFileSync(
      join(project, 'sick.yaml'),
      'services: { sick: { image: busybox, command: sleep 1000, stop_grace_period: 0s, ' +
        'healthcheck: { test: "exit 1", interval: 100ms, retries: 2 } } }',
    );
    const result = await run('-p', 'sick', '-f', 'sick.yaml', 'up', '--wait');
    expect([result.code, result.stderr]).toEqual([1, expect.stringContaining('is unhealthy')]);
    await compose('-p', 'sick', '-f', 'sick.yaml', 'down');
  });

  test('down removes containers, networks, volumes and images', async () => {
    await compose('down', '--volumes', '--rmi', 'local');
    expect(await host.ok('ps', '-aq')).toBe('');
    expect(await host.ok('network', 'ls', '-q', '--filter', 'type=custom')).toBe('');
    expect(await host.ok('volume', 'ls', '-q')).toBe('');
    expect(await host.ok('images', '--format', '{{.Repository}}')).toBe('busybox');
  });
});
