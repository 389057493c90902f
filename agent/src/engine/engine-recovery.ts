import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';

import type { ContainerLifecycle } from './container/lifecycle/container-lifecycle.ts';
import { startsWithEngine } from './container/lifecycle/restart-policy.ts';
import { teardown } from './container/process/teardown.ts';
import { detachRootfs } from './container/rootfs/root-references.ts';
import { findRuntime, type EngineContext } from './context/engine-context.ts';
import { removeOrphans } from './engine-orphans.ts';
import { processStartTicks, startFifoPath } from './runtime/oci-runtime.ts';
import { killInterruptedStart } from './runtime/orphaned-processes.ts';
import { isAlive, type ContainerEntry } from './state/container-record.ts';
import { sourcesOf } from './volume/copies/copy-names.ts';

/**
 * Reconciles the container records with the host at startup. Adopts running containers, records missed exits, rolls
 * back interrupted starts and removes orphaned resources. Applies restart policies last.
 */
export async function recover(context: EngineContext, lifecycle: ContainerLifecycle): Promise<void> {
  const entries = context.containers.list();
  const wasUp = new Set(entries.filter(isUp).map((each) => each.record.id));
  for (const entry of entries) {
    lifecycle.pinLayers(entry);
    await reconcileContainer(context, entry);
  }
  const live = entries.filter((entry) => isAlive(entry.record.state.status));
  await context.networks?.adopt(
    live.flatMap(({ record }) =>
      record.network === undefined ? [] : [{ ...record.network, pid: record.state.pid }],
    ),
  );
  for (const entry of live) {
    for (const mount of entry.record.mounts.filter((each) => each.type === 'volume')) {
      context.volumes.adopt(mount.name ?? '', entry.record.id);
    }
    context.volumes.writers.adopt(entry.record);
    context.volumes.directories.hold(entry.record.id, sourcesOf(entry.record.mounts));
    const { pid, pidStartTicks } = entry.record.state;
    if (processStartTicks(pid) === pidStartTicks) {
      detachRootfs(pid, context, entry.record);
    }
  }
  await context.volumes.unmountUnused();
  await removeOrphans(context);
  lifecycle.logs.open();
  // This starts health checks and restarts, whose files would look like orphans.
  for (const entry of live) {
    lifecycle.adopted(entry);
    await lifecycle.handleExit(entry.record.id);
  }
  for (const entry of entries) {
    if (context.containers.find(entry.record.id) === undefined || lifecycle.isRestartDue(entry)) {
      continue;
    }
    if (entry.record.config.autoRemove === true && entry.record.state.status === 'exited') {
      await removeAtOpen(context, lifecycle, entry);
    } else {
      restartAtOpen(lifecycle, entry, wasUp.has(entry.record.id));
    }
  }
}

/** Removes an auto-remove (`--rm`) container that stopped with the host. */
async function removeAtOpen(
  context: EngineContext,
  lifecycle: ContainerLifecycle,
  entry: ContainerEntry,
): Promise<void> {
  await lifecycle.remove(entry, { removeVolumes: true }).catch((err: unknown) => {
    context.log.warn(
      { err, containerId: entry.record.id },
      'failed to remove a container that stopped with the host',
    );
  });
}

function isUp({ record: { state } }: ContainerEntry): boolean {
  return isAlive(state.status) || state.status === 'restarting';
}

/** Reconciles one container's record with its bundle, process and exit file. */
async function reconcileContainer(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const { record } = entry;
  const { bundle } = context.paths.container(record.id);
  const found = await findProcess(context, entry);
  if (found === 'started' || hasUnrecordedExit(context, entry)) {
    // An exit, if there is one, goes through the normal exit handling.
    if (!isAlive(record.state.status)) {
      await adoptUnrecorded(context, entry);
    }
    return;
  }
  if (found === 'waiting' || existsSync(bundle)) {
    // The interrupted start must not race with the teardown.
    await killInterruptedStart(bundle);
    context.log.info({ containerId: record.id }, 'cleaned up an interrupted container start');
  }
  await teardown(context, entry);
  context.exits.forget(record.id);
  if (isAlive(record.state.status)) {
    // It was running when the host stopped, so its exit code is unknown.
    await context.containers.updateState(entry, {
      status: 'exited',
      pid: 0,
      exitCode: 255,
      finishedAtMs: Date.now(),
    });
  } else if (record.state.status === 'removing') {
    await context.containers.updateState(entry, { status: 'dead' });
  }
}

/** Whether a container's process has run and exited, and its record does not show that exit. */
function hasUnrecordedExit(context: EngineContext, { record }: ContainerEntry): boolean {
  if (isAlive(record.state.status)) {
    return existsSync(join(context.paths.exits, record.id));
  }
  // The start is recorded while the process already runs, so the record may lack both the start and the exit.
  const stateRoot = findRuntime(context, record)?.stateRoot ?? '';
  const wasStarted =
    existsSync(join(context.paths.container(record.id).bundle, 'pid')) &&
    existsSync(join(stateRoot, record.id)) &&
    !existsSync(startFifoPath(stateRoot, record.id));
  return wasStarted && (context.exits.read(record.id)?.finishedAtMs ?? 0) > record.state.finishedAtMs;
}

/** Records the start of a container whose engine was killed before it could do so. */
async function adoptUnrecorded(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const pidFile = join(context.paths.container(entry.record.id).bundle, 'pid');
  const pid = Number.parseInt(await readFile(pidFile, 'utf8'), 10);
  // After the exit, another process may have the pid.
  const hasExited = context.exits.read(entry.record.id) !== undefined;
  await context.containers.updateState(entry, {
    status: 'running',
    pid,
    pidStartTicks: hasExited ? 0 : (processStartTicks(pid) ?? 0),
    startedAtMs: Math.round((await stat(pidFile)).mtimeMs),
    finishedAtMs: 0,
    exitCode: 0,
    error: '',
    isOomKilled: false,
    isStoppedByUser: false,
  });
}

/** Returns whether a container's process is running, waiting to be started, or absent. */
async function findProcess(
  context: EngineContext,
  entry: ContainerEntry,
): Promise<'started' | 'waiting' | 'none'> {
  const { record } = entry;
  const { bundle } = context.paths.container(record.id);
  const text = await readFile(join(bundle, 'pid'), 'utf8').catch(() => '');
  const pid = Number.parseInt(text, 10);
  const ticks = Number.isNaN(pid) ? undefined : processStartTicks(pid);
  const isRecorded = record.state.pid === pid && record.state.pidStartTicks === ticks;
  if (ticks === undefined || (isAlive(record.state.status) && !isRecorded)) {
    return 'none';
  }
  const stateRoot = findRuntime(context, record)?.stateRoot ?? '';
  return existsSync(startFifoPath(stateRoot, record.id)) ? 'waiting' : 'started';
}

function restartAtOpen(lifecycle: ContainerLifecycle, entry: ContainerEntry, wasUp: boolean): void {
  const { config, state } = entry.record;
  if (state.status !== 'exited' && state.status !== 'restarting') {
    return;
  }
  const policy = config.restartPolicy ?? { name: 'no' };
  // The restart of a `restarting` container is already decided.
  if (state.status === 'restarting' || startsWithEngine({ ...state, policy, wasUp })) {
    entry.record = { ...entry.record, state: { ...state, status: 'restarting' } };
    lifecycle.scheduleRestart(entry, 100);
  }
}
