import { posix } from 'node:path';

import { fail, ok, type Result } from '@skep/kernel';
import type { ImageConfig } from '@skep/oci';

import type { DeclaredConfig } from '../api/container-api.ts';
import type { ContainerConfig, HealthcheckConfig } from '../api/container-config.ts';
import type { EffectiveConfig, EffectiveHealthcheck } from './container-record.ts';
import { expandPorts } from './port-checks.ts';
import { parseSignal } from './signals.ts';

const HEALTH_DEFAULTS = {
  intervalMs: 30_000,
  timeoutMs: 30_000,
  startPeriodMs: 0,
  startIntervalMs: 5000,
  retries: 3,
};

/**
 * Merges a container's config over its image's, as Docker does. `hostname` is the host's, which is the default on the
 * host network.
 */
export function mergeConfig(
  config: ContainerConfig,
  image: ImageConfig,
  { containerId, hostname }: { readonly containerId: string; readonly hostname: string },
): Result<EffectiveConfig> {
  const stopSignal = orElse(config.stopSignal, orElse(image.stopSignal, 'SIGTERM'));
  const signal = parseSignal(stopSignal);
  if (!signal.ok) {
    return signal;
  }
  const command = mergeCommand(config, image);
  if (command.entrypoint.length + command.cmd.length === 0) {
    return fail('invalid_argument', 'no command specified');
  }
  const workingDir = normalizeDirectory(orElse(config.workingDir, image.workingDir));
  if (workingDir !== '' && !workingDir.startsWith('/')) {
    return fail(
      'invalid_argument',
      `the working directory '${workingDir.slice(0, 200)}' is invalid, it needs to be an absolute path`,
    );
  }
  const ports = [...new Set([...image.exposedPorts, ...(config.exposedPorts ?? [])])];
  const defaultHostname = config.network?.mode === 'host' ? hostname : containerId.slice(0, 12);
  return ok({
    ...command,
    env: inheritEnvironment(config.env ?? [], image.env),
    workingDir,
    user: orElse(config.user, image.user),
    stopSignal,
    hostname: orElse(config.hostname, defaultHostname),
    labels: { ...image.labels, ...config.labels },
    exposedPorts: expandPorts(ports),
    healthcheck: mergeHealthcheck(config.healthcheck, image.healthcheck),
    shown: declaredConfig(config, image, ports),
  });
}

function declaredConfig(
  config: ContainerConfig,
  image: ImageConfig,
  exposedPorts: readonly string[],
): DeclaredConfig {
  const stopSignal = orElse(config.stopSignal, image.stopSignal);
  const healthcheck = inheritHealthcheck(config.healthcheck, image.healthcheck);
  return {
    exposedPorts,
    volumes: [...new Set([...(config.anonymousVolumes ?? []), ...image.volumes])],
    ...(stopSignal === '' ? {} : { stopSignal }),
    ...(healthcheck === undefined ? {} : { healthcheck }),
  };
}

/** Cleans a path as Docker does. */
function normalizeDirectory(path: string): string {
  return path === '' ? '' : posix.normalize(path).replace(/(.)\/$/, '$1');
}

/** Empty means the same as absent. */
function orElse(text: string | undefined, fallback: string): string {
  return text === undefined || text === '' ? fallback : text;
}

/** A new entrypoint discards the image's command. */
function mergeCommand(
  config: ContainerConfig,
  image: ImageConfig,
): { entrypoint: readonly string[]; cmd: readonly string[] } {
  const { entrypoint } = config;
  if (entrypoint !== undefined && entrypoint.length > 0) {
    const isBlank = entrypoint.length === 1 && entrypoint[0] === '';
    return { entrypoint: isBlank ? [] : entrypoint, cmd: config.cmd ?? [] };
  }
  const cmd = config.cmd === undefined || config.cmd.length === 0 ? image.cmd : config.cmd;
  return { entrypoint: entrypoint ?? image.entrypoint, cmd };
}

/** Later entries win; `KEY` without a value removes. The order of first appearance is kept. */
export function mergeEnvironment(base: readonly string[], over: readonly string[]): readonly string[] {
  const merged = new Map<string, string>();
  for (const entry of [...base, ...over]) {
    const equals = entry.indexOf('=');
    if (equals === -1) {
      merged.delete(entry);
    } else {
      merged.set(entry.slice(0, equals), entry.slice(equals + 1));
    }
  }
  return [...merged].map(([key, value]) => `${key}=${value}`);
}

/**
 * Returns the container's variables, followed by the image's that it does not override. A name without a value is kept,
 * and marks the variable as unset.
 */
export function inheritEnvironment(
  container: readonly string[],
  image: readonly string[],
): readonly string[] {
  const keyOf = (entry: string): string => entry.split('=', 1)[0] ?? '';
  const overridden = new Set(container.map(keyOf));
  return [...container, ...image.filter((entry) => !overridden.has(keyOf(entry)))];
}

/** Fills the unset fields of the container's health check from the image's. Applies no defaults. */
export function inheritHealthcheck(
  container: HealthcheckConfig | undefined,
  image: ImageConfig['healthcheck'],
): HealthcheckConfig | undefined {
  if (container === undefined && (image === undefined || image.test.length === 0)) {
    return undefined;
  }
  const test = container !== undefined && container.test.length > 0 ? container.test : (image?.test ?? []);
  const times = (Object.keys(HEALTH_DEFAULTS) as (keyof typeof HEALTH_DEFAULTS)[]).flatMap((field) => {
    const value = [container?.[field], image?.[field]].find((one) => one !== undefined && one > 0);
    return value === undefined ? [] : [[field, value] as const];
  });
  return { test, ...Object.fromEntries(times) };
}

/** Resolves the effective health check. `NONE` disables it, and the container's fields override the image's. */
function mergeHealthcheck(
  container: HealthcheckConfig | undefined,
  image: ImageConfig['healthcheck'],
): EffectiveHealthcheck | undefined {
  const test = container !== undefined && container.test.length > 0 ? container.test : (image?.test ?? []);
  if (test.length === 0 || test[0] === 'NONE') {
    return undefined;
  }
  const pick = (field: keyof typeof HEALTH_DEFAULTS): number => {
    const chosen = container?.[field];
    if (chosen !== undefined && chosen > 0) {
      return chosen;
    }
    const fromImage = image?.[field] ?? 0;
    return fromImage > 0 ? fromImage : HEALTH_DEFAULTS[field];
  };
  return {
    test,
    intervalMs: pick('intervalMs'),
    timeoutMs: pick('timeoutMs'),
    startPeriodMs: pick('startPeriodMs'),
    startIntervalMs: pick('startIntervalMs'),
    retries: pick('retries'),
  };
}
