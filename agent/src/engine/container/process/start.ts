import { chownSync, mkdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { defined } from '@skep/kernel';
import { toHostOwner } from '@skep/oci';

import { runtimeOf, type EngineContext } from '../../context/engine-context.ts';
import { startConmon, type ConmonRequest, type WaitingConmon } from '../../runtime/conmon.ts';
import { processStartTicks, startContainer } from '../../runtime/oci-runtime.ts';
import type { OciSpec } from '../../runtime/oci-types.ts';
import { setOomScore } from '../../runtime/oom-score.ts';
import { unmount } from '../../runtime/system-calls.ts';
import {
  secretVariablesOf,
  type ContainerEntry,
  type ContainerRecord,
} from '../../state/container-record.ts';
import type { ContainerPaths } from '../../state/engine-paths.ts';
import { allowTraversal } from '../../state/user-namespaces.ts';
import { hardLimit, logLimits } from '../logs/log-rotation.ts';
import { unmountImages } from '../mounts/image-mounts.ts';
import { createNetworkFiles, writeNetworkFiles } from '../mounts/managed-files.ts';
import { prepareMounts } from '../mounts/prepare-mounts.ts';
import { linkedHosts } from '../network/links.ts';
import { withSharedHostname } from '../network/shared-namespace.ts';
import { requireMountPoints } from '../rootfs/init-layer.ts';
import { detachRootfs } from '../rootfs/root-references.ts';
import { mountRootfs } from '../rootfs/rootfs.ts';
import { makeSpec, requireFilter } from './container-spec.ts';
import { prepareNamespaces, type PreparedNamespaces } from './namespaces.ts';
import { translateRuntimeError } from './runtime-errors.ts';
import { teardown } from './teardown.ts';

/** A container process that is created and waits for `start`. */
export interface CreatedProcess {
  readonly pid: number;
  readonly pidStartTicks: number;
}

/**
 * Prepares a container's root filesystem, network and mounts, and has conmon create its process. Rolls back on failure.
 */
export async function createProcess(context: EngineContext, entry: ContainerEntry): Promise<CreatedProcess> {
  entry.record = withSharedHostname(context, entry.record);
  const { record } = entry;
  const paths = context.paths.container(record.id);
  let conmon: WaitingConmon | undefined;
  let network: PreparedNamespaces['network'] | undefined;
  void context.cgroupLock.warmUp();
  try {
    mkdirSync(paths.bundle, { recursive: true, mode: 0o700 });
    context.exits.forget(record.id);
    conmon = startConmon(conmonRequest(context, record));
    if (record.idMap !== undefined) {
      context.userNamespaces.requireActiveMap(record.idMap, record.name);
      allowTraversal(paths.bundle, record.idMap);
    }
    const rootfs = mountRootfs(context, record, { isVolatile: record.config.autoRemove === true });
    requireMountPoints(rootfs);
    const namespaces = await prepareNamespaces(context, entry);
    network = namespaces.network;
    createNetworkFiles(paths);
    const { binds, guards } = await prepareMounts(context, record, rootfs);
    const spec = makeSpec(context, record, { ...namespaces, rootfs, binds });
    writeSpec(paths, record, spec);
    const waiting = conmon;
    conmon = undefined;
    // Configure the interfaces while the runtime loads. Only the process needs them, and it has not started yet.
    const connected = network.then((prepared) => {
      writeNetworkFiles(paths, record, prepared, linkedHosts(context.containers, record));
    });
    const [, pid] = await awaitBoth(connected, waiting.create());
    guards.forEach((guard) => guard());
    detachRootfs(pid, context, record);
    unmount(paths.userNamespace);
    unmountImages(paths.bundle);
    setOomScore(spec.process.oomScoreAdj, pid);
    requireFilter(spec, { pid, runtime: record.runtime });
    if (record.idMap !== undefined && record.config.tty !== true) {
      chownStdio(pid, toHostOwner(record.idMap, spec.process.user));
    }
    const pidStartTicks = processStartTicks(pid) ?? 0;
    return { pid, pidStartTicks };
  } catch (error: unknown) {
    conmon?.cancel();
    await network?.catch(() => undefined);
    await teardown(context, entry);
    throw translateRuntimeError(error, programOf(record));
  }
}

/** Writes `config.json`. With secret variables it is a link into the ramfs, because the bundle can reach a disk or swap. */
function writeSpec(paths: ContainerPaths, record: ContainerRecord, spec: OciSpec): void {
  const inBundle = join(paths.bundle, 'config.json');
  if (secretVariablesOf(record).length === 0) {
    writeFileSync(inBundle, JSON.stringify(spec), { mode: 0o600 });
    return;
  }
  const inMemory = join(paths.privateRuntime, 'config.json');
  mkdirSync(paths.privateRuntime, { recursive: true, mode: 0o700 });
  writeFileSync(inMemory, JSON.stringify(spec), { mode: 0o600 });
  rmSync(inBundle, { force: true });
  symlinkSync(inMemory, inBundle);
}

/** Like `Promise.all`, but rejects only after both have settled, so that the teardown cannot race with either. */
async function awaitBoth<T, U>(first: Promise<T>, second: Promise<U>): Promise<[T, U]> {
  await Promise.allSettled([first, second]);
  return Promise.all([first, second]);
}

function conmonRequest(context: EngineContext, record: ContainerRecord): ConmonRequest {
  const { config, id } = record;
  const { bundle, spool, directLog } = context.paths.container(id);
  const log = record.hasSpool === true ? spool : directLog;
  // At its size limit, conmon would discard output that the engine has not collected.
  const limits = record.hasSpool === true ? undefined : logLimits(config.logging);
  return defined({
    conmonPath: context.conmonPath,
    runtime: runtimeOf(context, record),
    containerId: id,
    sessionId: id,
    bundle,
    exitDirectory: context.paths.exits,
    logPath: config.logging?.driver === 'none' ? undefined : log,
    logBytesMax: limits === undefined ? undefined : hardLimit(limits),
    tty: config.tty ?? false,
    stdin: config.openStdin ?? false,
    leaveStdinOpen: config.tty === true || config.stdinOnce !== true,
  });
}

/**
 * Changes the owner of a created process's stdio pipes. They belong to the host's root, which is unmapped in the user
 * namespace, so the process could not open /dev/stdout. The runtime does this itself where it has permission.
 */
function chownStdio(pid: number, owner: ReturnType<typeof toHostOwner>): void {
  for (const fd of owner.ok ? [0, 1, 2] : []) {
    const path = `/proc/${String(pid)}/fd/${String(fd)}`;
    if (owner.ok && statSync(path, { throwIfNoEntry: false })?.isFIFO() === true) {
      chownSync(path, owner.value.uid, owner.value.gid);
    }
  }
}

/** Starts a created process. */
export async function startProcess(context: EngineContext, entry: ContainerEntry): Promise<void> {
  try {
    await startContainer(runtimeOf(context, entry.record), entry.record.id);
  } catch (error: unknown) {
    throw translateRuntimeError(error, programOf(entry.record));
  }
}

function programOf({ effective }: ContainerRecord): string {
  return effective.entrypoint[0] ?? effective.cmd[0] ?? '';
}
