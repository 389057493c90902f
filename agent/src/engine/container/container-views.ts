import { defined } from '@skep/kernel';

import type { ContainerDetails, ContainerState, ContainerSummary, MountPoint } from '../api/container-api.ts';
import type { ContainerEntry, ResolvedMount } from '../state/container-record.ts';
import type { ContainerPaths } from '../state/engine-paths.ts';
import { logPathOf } from './logs/log-settings.ts';
import { rootOfProcess } from './rootfs/root-references.ts';

export function toState(entry: ContainerEntry): ContainerState {
  const { state, effective } = entry.record;
  return {
    status: state.status,
    pid: state.pid,
    exitCode: state.exitCode,
    isOomKilled: state.isOomKilled,
    ...(state.hasSurvivedOom === true ? { hasSurvivedOom: true } : {}),
    error: state.error,
    startedAtMs: state.startedAtMs,
    finishedAtMs: state.finishedAtMs,
    health:
      effective.healthcheck === undefined
        ? undefined
        : (entry.health ?? { status: 'starting', failingStreak: 0, log: [] }),
  };
}

export function toSummary(entry: ContainerEntry): ContainerSummary {
  const { record } = entry;
  const prepared = record.network?.prepared;
  const attachments = record.config.network?.attachments;
  const published = prepared?.ports ?? [];
  const isPublished = (port: string): boolean =>
    published.some((each) => `${String(each.containerPort)}/${each.protocol}` === port);
  return defined({
    id: record.id,
    name: record.name,
    image: record.config.image,
    imageId: record.imageId,
    command: [...record.effective.entrypoint, ...record.effective.cmd],
    createdAtMs: record.createdAtMs,
    state: toState(entry),
    labels: record.effective.labels,
    networkMode: record.config.network?.mode ?? 'bridge',
    attachments,
    annotations: record.config.annotations,
    interfaces: prepared?.interfaces ?? [],
    ports: published,
    exposedPorts: record.effective.exposedPorts.filter((port) => !isPublished(port)),
    mounts: record.mounts.filter((mount) => mount.isUnlisted !== true).map(toMountPoint),
  });
}

function toMountPoint(mount: ResolvedMount): MountPoint {
  return defined({
    type: mount.type,
    source: mount.source,
    destination: mount.destination,
    isReadOnly: mount.isReadOnly,
    propagation: mount.propagation,
    name: mount.name,
    driver: mount.driver,
    modeText: mount.modeText,
  });
}

/** Returns the result of `inspect`. */
export function toDetails(
  entry: ContainerEntry,
  containerPaths: ContainerPaths,
  extra: { readonly execIds: readonly string[]; readonly appArmorProfile: string | undefined },
): ContainerDetails {
  const { record } = entry;
  return {
    ...toSummary(entry),
    config: record.config,
    effective: {
      env: record.effective.env,
      cmd: record.effective.cmd,
      entrypoint: record.effective.entrypoint,
      workingDir: record.effective.workingDir,
      user: record.effective.user,
      stopSignal: record.effective.stopSignal,
      hostname: record.effective.hostname,
      labels: record.effective.labels,
    },
    shown: record.effective.shown,
    restartCount: record.state.restartCount,
    runtime: record.runtime,
    paths: {
      log: logPathOf(record, containerPaths),
      hosts: containerPaths.hosts,
      hostname: containerPaths.hostname,
      resolvConf: containerPaths.resolvConf,
    },
    overlay: {
      lower: record.lower,
      upper: containerPaths.upper,
      work: containerPaths.work,
      merged: rootOfProcess(record) ?? containerPaths.merged,
    },
    netnsPath: record.network?.prepared.netnsPath ?? '',
    execIds: extra.execIds,
    ...(extra.appArmorProfile === undefined ? {} : { appArmorProfile: extra.appArmorProfile }),
  };
}
