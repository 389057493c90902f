import { randomBytes } from 'node:crypto';
import { writeFileSync, lstatSync, rmdirSync, unlinkSync, utimesSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

import { rawPath, readNames } from '@skep/io/raw-path';
import { SwarmError, newHexId, present, unwrap } from '@skep/kernel';
import { resolveInRoot, statOf } from '@skep/oci/confined';

import { renderHosts } from '../../container/mounts/managed-files.ts';
import { readUserDatabase, withCompiledSeccomp } from '../../container/process/container-spec.ts';
import { requireMountPoints } from '../../container/rootfs/init-layer.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import { proxyEnvironment } from '../../dockerfile/build-arguments.ts';
import type { RunOperation } from '../../dockerfile/build-plan.ts';
import { removeCgroups } from '../../runtime/cgroup-host.ts';
import { withOomScore } from '../../runtime/oom-score.ts';
import { mergeEnvironment } from '../../state/effective-config.ts';
import { resolveUser } from '../../state/user-lookup.ts';
import { makeDirectories, missingPaths, parentOf } from '../files/root-path.ts';
import { withLocks, type Build } from '../session/build.ts';
import type { StepProgress } from '../session/progress.ts';
import { newRunDirectory } from '../session/run-directory.ts';
import type { OpenedInput } from '../sources/step-inputs.ts';
import { RunMounts } from './run-mounts.ts';
import { runRuntimeProcess } from './run-process.ts';
import { buildCgroups, runSpec } from './run-spec.ts';
import type { RunNetwork, StageNetwork } from './stage-network.ts';

const CGROUP_ATTEMPTS_MAX = 100;
const CGROUP_RETRY_MS = 20;

export interface RunEnvironment {
  readonly inputs: readonly OpenedInput[];
  readonly network: StageNetwork;
  readonly noCache: boolean;
  readonly output: StepProgress['output'];
}

/** Executes RUN in the mounted file system `rootfs`. @throws SwarmError with `details.exitCode` if the command fails. */
export async function runCommand(
  build: Build,
  operation: RunOperation,
  rootfs: string,
  { inputs, network: stageNetwork, output, noCache }: RunEnvironment,
): Promise<void> {
  const { context, request, signal } = build;
  requireMountPoints(rootfs, 'use another base image');
  const user = unwrap(resolveUser(operation.user, [], readUserDatabase(rootfs)));
  makeDirectories(rootfs, operation.workingDir, user);
  const network = await stageNetwork.open(operation.network);
  const bundle = newRunDirectory(build);
  const prepared = new RunMounts(build, bundle, inputs);
  addNetworkFiles(build, prepared, operation, network);
  for (const mount of operation.mounts) {
    await prepared.add(mount, noCache);
  }
  const { mounts } = prepared;
  const proxies = proxyEnvironment(request.buildArgs ?? {});
  const env = mergeEnvironment([`HOME=${user.home}`], [...operation.env, ...proxies, ...prepared.env]);
  const id = newHexId(randomBytes);
  const runtime = present(context.runtimes.get(context.defaultRuntime), 'the default runtime');
  const spec = runSpec(context, {
    id,
    rootfs,
    operation,
    env,
    user,
    mounts,
    isIsolated: network.isIsolated === true,
    hasFirewall: request.blockedNetworks !== undefined,
    resources: request.resources ?? {},
  });
  writeFileSync(`${bundle}/config.json`, JSON.stringify(withCompiledSeccomp(context, runtime, spec)));
  const targets = mounts.map(({ destination }) => destination).filter((path) => !path.startsWith('/dev/'));
  const stubs = prepareMountStubs(rootfs, targets);
  // The sealed copy of the runtime is a link into this process, which the new PID namespace cannot see.
  const program = context.programs[runtime.name === 'runc' ? 'runc' : 'crun']?.path ?? runtime.name;
  const args = ['--root', `${bundle}/state`, 'run', '--bundle', bundle, id];
  const argv = withOomScore(spec.process.oomScoreAdj, [program, ...args]);
  const exitCode = await withLocks(build, [...prepared.locks, ...serialLocksOf(request)], async () => {
    try {
      return await runRuntimeProcess({ argv, networkPath: network.namespacePath, user, output, signal });
    } finally {
      await removeBuildCgroup(context, `${buildCgroups(context)}/${id}`);
    }
  });
  if (exitCode !== 0) {
    const command = operation.args.join(' ');
    throw new SwarmError(
      'failed_precondition',
      `The command '${command}' returned a non-zero code: ${exitCode}`,
      {
        details: { exitCode, command },
      },
    );
  }
  removeMountStubs(rootfs, stubs);
}

const serialLocks = new WeakMap<Build['request'], string>();

/** Returns the lock that the steps of a serial build share. */
function serialLocksOf(request: Build['request']): string[] {
  if (request.isSerial !== true) {
    return [];
  }
  const key = serialLocks.get(request) ?? `serial/${newHexId(randomBytes)}`;
  serialLocks.set(request, key);
  return [key];
}

/** The files are writable, as in Docker's classic builder. Changes do not reach the image. */
function addNetworkFiles(
  { request }: Build,
  mounts: RunMounts,
  { hostname }: RunOperation,
  network: RunNetwork,
): void {
  const access = { uid: 0, gid: 0, mode: 0o644 };
  const entries = [{ address: '127.0.0.1', names: [hostname] }];
  mounts.addFile(
    '/etc/hosts',
    renderHosts(entries, request.extraHosts ?? [], network.gateway),
    access,
    false,
  );
  mounts.addFile('/etc/resolv.conf', network.resolvConf, access, false);
}

/** Kills the processes in a cgroup and removes it. A runtime that was killed leaves its cgroup behind. */
export async function removeBuildCgroup({ cgroups, log }: EngineContext, cgroup: string): Promise<void> {
  for (let attempt = 0; attempt < CGROUP_ATTEMPTS_MAX; attempt += 1) {
    if (removeCgroups(cgroups, cgroup)) {
      return;
    }
    await delay(CGROUP_RETRY_MS);
  }
  log.warn({ cgroup }, 'cannot remove the cgroup of a build');
}

/** Returns the paths that exist only for the sake of mounts, the innermost first. */
function prepareMountStubs(root: string, targets: readonly string[]): readonly string[] {
  const resolved = targets.map((target) => resolveInRoot(root, target));
  const stubs = [...new Set(resolved.flatMap(missingPaths))].sort((a, b) => b.length - a.length);
  // These can remain in the image, and crun would create them with the sticky bit.
  const parents = stubs.filter((path) => !resolved.includes(path)).map((path) => path.slice(root.length));
  for (const path of ['/dev', '/proc', '/sys', ...parents]) {
    makeDirectories(root, path, undefined);
  }
  return stubs;
}

/** Removes the stubs that are still empty, so that they do not end up in the layer. The step must have exited. */
function removeMountStubs(root: string, stubs: readonly string[]): void {
  // The step may have replaced a parent directory by a symbolic link.
  for (const stub of stubs.filter((path) => resolveInRoot(root, path.slice(root.length)) === path)) {
    const stats = statOf(stub);
    if (stats !== undefined && (stats.isDirectory() ? readNames(stub).length : stats.size) === 0) {
      const parent = rawPath(parentOf(stub));
      const { atime, mtime } = lstatSync(parent);
      (stats.isDirectory() ? rmdirSync : unlinkSync)(rawPath(stub));
      utimesSync(parent, atime, mtime);
    }
  }
}
