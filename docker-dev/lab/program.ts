import { chmodSync, existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { proxiesOf } from '@skep/io/proxy';
import { SwarmError } from '@skep/kernel';

import { LABS_ROOT, REGISTRY_ADDRESS, type HostPaths } from './paths.ts';
import { readableProgram, type Program } from './readable-program.ts';

/** The build in this checkout. */
export const CHECKOUT: Program = {
  root: resolve(fileURLToPath(new URL('../..', import.meta.url))),
  node: process.execPath,
};

/** Outputs of `npm run build` that a host runs. */
const SWARMD = 'agent/dist/swarmd.mjs';
const MANAGER = 'apps/manager/dist/manager.mjs';
const CONSOLE = 'apps/console/out';

/** Identity and directories of one swarmd. */
export interface AgentPaths {
  /** Hostname. */
  readonly name: string;
  readonly runRoot: string;
  readonly dataRoot: string;
  readonly cgroup: string;
}

/** Returns the swarmd command line for a host. */
export function agentArgv(host: AgentPaths, { root, node }: Program): string[] {
  return [
    node,
    join(root, SWARMD),
    // Ignore the configuration of a Skep installation on this machine.
    '--config=/dev/null',
    `--data-root=${host.dataRoot}`,
    `--run-root=${host.runRoot}`,
    `--cgroup-parent=${host.cgroup}`,
    `--hostname=${host.name}`,
    `--manager-bin=${join(root, MANAGER)}`,
    `--console-dir=${join(root, CONSOLE)}`,
    `--insecure-registry=${REGISTRY_ADDRESS}`,
    // This machine's proxy cannot reach the lab's registry.
    `--no-proxy=${proxiesOf(process.env).none} ${REGISTRY_ADDRESS}`,
  ];
}

/** The container engine of a lab's hosts. */
export interface HostEngine {
  /** Overrides the paths that differ from Skep's. */
  readonly pathsOf: (host: HostPaths) => HostPaths;
  readonly argvOf: (host: HostPaths) => readonly string[];
}

export const SKEP_ENGINE: HostEngine = {
  pathsOf: (host) => host,
  // The volume plugins of this machine do not belong to the lab's hosts.
  argvOf: (host) => [...agentArgv(host, prepareForManager(host)), `--plugin-dir=${host.runRoot}/plugins`],
};

/**
 * Gives the manager's unprivileged user access to the lab's directories and to the program, whatever the shell's umask
 * and the checkout's permissions are. If a copy is needed, all hosts share it and it is removed with the lab.
 */
function prepareForManager(host: HostPaths): Program {
  const labRoot = dirname(dirname(host.runRoot));
  process.umask(0o022);
  chmodSync(LABS_ROOT, 0o755);
  chmodSync(labRoot, 0o755);
  return readableProgram(CHECKOUT, join(labRoot, 'program'));
}

/** @throws SwarmError `failed_precondition` if the caller is not root or the build is missing. */
export function assertPrerequisites(): void {
  if (process.getuid?.() !== 0) {
    throw new SwarmError('failed_precondition', 'the lab creates namespaces and mounts: run it as root');
  }
  for (const file of [SWARMD, MANAGER, CONSOLE].map((path) => join(CHECKOUT.root, path))) {
    if (!existsSync(file)) {
      throw new SwarmError('failed_precondition', `${file} is not built; run npm run build`);
    }
  }
}
