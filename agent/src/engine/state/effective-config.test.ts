import { parseImageConfig, type ImageConfig } from '@skep/oci';
import { expect, test } from 'vitest';

import type { ContainerConfig } from '../api/container-config.ts';
import type { EffectiveConfig } from './container-record.ts';
import { mergeConfig, mergeEnvironment } from './effective-config.ts';

const ID = 'a'.repeat(64);

function imageOf(config: object): ImageConfig {
  const document = { architecture: 'amd64', os: 'linux', config, rootfs: { type: 'layers', diff_ids: [] } };
  const parsed = parseImageConfig(new TextEncoder().encode(JSON.stringify(document)));
  if (!parsed.ok) {
    throw parsed.error;
  }
  return parsed.value;
}

function merge(config: Partial<ContainerConfig>, image: object = {}): EffectiveConfig {
  const container = { image: 'app', cmd: ['true'], ...config };
  const merged = mergeConfig(container, imageOf(image), { containerId: ID, hostname: 'h1' });
  if (!merged.ok) {
    throw merged.error;
  }
  return merged.value;
}

const IMAGE = {
  Env: ['PATH=/bin', 'A=1'],
  ExposedPorts: { '80/tcp': {} },
  Volumes: { '/data': {} },
  StopSignal: 'SIGTERM',
  Healthcheck: { Test: ['CMD-SHELL', 'check'], Interval: 3e9, Retries: 2 },
};

test("shows the image's settings where the container sets none", () => {
  expect(merge({}, IMAGE).shown).toEqual({
    exposedPorts: ['80/tcp'],
    volumes: ['/data'],
    stopSignal: 'SIGTERM',
    healthcheck: { test: ['CMD-SHELL', 'check'], intervalMs: 3000, retries: 2 },
  });
  expect(merge({}).shown).toEqual({ exposedPorts: [], volumes: [] });
});

test('overrides single health check fields, and NONE disables the check', () => {
  expect(merge({ healthcheck: { test: [], retries: 7 } }, IMAGE).shown.healthcheck).toEqual({
    test: ['CMD-SHELL', 'check'],
    intervalMs: 3000,
    retries: 7,
  });
  const without = merge({ healthcheck: { test: ['NONE'] } }, IMAGE);
  expect(without.shown.healthcheck?.test).toEqual(['NONE']);
  expect(without.healthcheck).toBeUndefined();
});

test("lists the container's variables first, and a bare name hides the image's variable", () => {
  expect(merge({ env: ['B=2', 'A', 'PATH=/own'] }, IMAGE).env).toEqual(['B=2', 'A', 'PATH=/own']);
  expect(merge({ env: ['B='] }, IMAGE).env).toEqual(['B=', 'PATH=/bin', 'A=1']);
});

test('expands port ranges, and shows them as written', () => {
  const merged = merge({ exposedPorts: ['9010-9012/tcp', '9011', '53/udp'] }, IMAGE);
  expect(merged.exposedPorts).toEqual(['53/udp', '80/tcp', '9010/tcp', '9011/tcp', '9012/tcp']);
  expect(merged.shown.exposedPorts).toEqual(['80/tcp', '9010-9012/tcp', '9011', '53/udp']);
});

test("defaults to the host's hostname on the host network", () => {
  expect(merge({ network: { mode: 'host' } }).hostname).toBe('h1');
  expect(merge({ network: { mode: 'host' }, hostname: 'own' }).hostname).toBe('own');
  expect(merge({ namespaces: { uts: 'host' } }).hostname).toBe('a'.repeat(12));
});

test('normalizes the working directory', () => {
  expect(merge({ workingDir: '/a//b/../c/' }).workingDir).toBe('/a/c');
});

test('environments are merged in order, a bare key removes', () => {
  expect(mergeEnvironment(['A=1', 'B=2'], ['A=3', 'C=x=y', 'B'])).toEqual(['A=3', 'C=x=y']);
});
