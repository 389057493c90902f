import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

import {
  checkDockerContext,
  dockerHostOf,
  hasDocker,
  removeDockerContext,
  useDockerContext,
} from './docker-context.ts';

test('formats sockets and named pipes as Docker hosts', () => {
  expect(dockerHostOf('/home/ada/docker.sock', 'linux')).toBe('unix:///home/ada/docker.sock');
  expect(dockerHostOf('\\\\.\\pipe\\skep-work\\docker.sock', 'win32')).toBe(
    'npipe:////./pipe/skep-work/docker.sock',
  );
});

describe.skipIf(!hasDocker())('docker contexts', () => {
  const configDir = mkdtempSync(join(tmpdir(), 'skep-docker-'));
  const list = (): string =>
    spawnSync('docker', ['context', 'ls', '--format', '{{.Name}} {{.Current}}'], { encoding: 'utf8' }).stdout;

  beforeAll(() => {
    vi.stubEnv('DOCKER_CONFIG', configDir);
    vi.stubEnv('DOCKER_HOST', undefined);
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    rmSync(configDir, { recursive: true });
  });

  test('are created and removed with a machine', () => {
    expect(useDockerContext('work', { host: 'unix:///tmp/work.sock' })).toBe(true);
    expect(() => checkDockerContext('work')).not.toThrow();
    expect(list()).toBe('default false\nwork true\n');
    removeDockerContext('work');
    expect(list()).toBe('default true\n');
  });

  test('are left alone if Skep did not create them', () => {
    spawnSync('docker', ['context', 'create', '--description', 'mine', '--docker', 'host=unix:///x', 'work']);
    expect(() => checkDockerContext('work')).toThrow(/was not created by Skep/);
    removeDockerContext('work');
    expect(list()).toContain('work');
  });
});
