import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { SwarmError } from '@skep/kernel';
import { proxiesOf } from '@skep/oci';

import { REGISTRY_ADDRESS, type HostPaths } from './paths.ts';

const built = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));

/** The programs a host runs, as `npm run build` makes them. */
const SWARMD = built('agent/dist/swarmd.mjs');
const MANAGER = built('apps/manager/dist/manager.mjs');
const CONSOLE = built('apps/console/out');

/** Where one swarmd keeps its things. */
export interface AgentPlace {
  /** Host name it shows. */
  readonly name: string;
  readonly runRoot: string;
  readonly dataRoot: string;
  readonly cgroup: string;
}

/** swarmd's command line on one host. */
export function agentArgv(host: AgentPlace): string[] {
  return [
    process.execPath,
    SWARMD,
    // Not the settings of a Skep that is installed here.
    '--config=/dev/null',
    `--data-root=${host.dataRoot}`,
    `--run-root=${host.runRoot}`,
    `--cgroup-parent=${host.cgroup}`,
    `--hostname=${host.name}`,
    `--manager-bin=${MANAGER}`,
    `--console-dir=${CONSOLE}`,
    `--insecure-registry=${REGISTRY_ADDRESS}`,
    // A proxy of this machine does not know the lab's registries.
    `--no-proxy=${proxiesOf(process.env).none} ${REGISTRY_ADDRESS}`,
  ];
}

/** What runs the containers of a lab's hosts. */
export interface HostEngine {
  /** Where a host keeps its things, as far as this engine differs from Skep's. */
  readonly pathsOf: (host: HostPaths) => HostPaths;
  readonly argvOf: (host: HostPaths) => readonly string[];
}

export const SKEP_ENGINE: HostEngine = { pathsOf: (host) => host, argvOf: agentArgv };

/** @throws SwarmError `failed_precondition` when something the lab stands on is missing. */
export function assertPrerequisites(): void {
  if (process.getuid?.() !== 0) {
    throw new SwarmError('failed_precondition', 'the lab makes namespaces and mounts: run it as root');
  }
  for (const file of [SWARMD, MANAGER, CONSOLE]) {
    if (!existsSync(file)) {
      throw new SwarmError('failed_precondition', `${file} is not built; run npm run build`);
    }
  }
}
