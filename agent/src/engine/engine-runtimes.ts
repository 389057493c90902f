import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';
import type { Logger } from 'pino';

import { SealedProgram } from '../process/sealed-program.ts';
import { makeCrunUsable } from './runtime/cgroup-host.ts';
import type { OciRuntime } from './runtime/conmon.ts';
import { runtimeFeatures, type HostPrograms } from './runtime/program-versions.ts';
import type { EnginePaths } from './state/engine-paths.ts';

/** Returns the path of conmon. @throws SwarmError `failed_precondition` if it is not installed. */
export function requireConmon({ conmon }: HostPrograms['programs']): string {
  if (conmon === undefined) {
    throw new SwarmError('failed_precondition', 'conmon is not installed on this host: apt install conmon');
  }
  return conmon.path;
}

/** Returns the installed OCI runtimes by name. @throws SwarmError `failed_precondition` if there are none. */
export function findRuntimes(
  paths: EnginePaths,
  programs: HostPrograms['programs'],
): ReadonlyMap<string, OciRuntime> {
  const found = (['crun', 'runc'] as const).flatMap((name) => {
    const installed = programs[name];
    const stateRoot = paths.runtimeState(name);
    if (installed === undefined) {
      return [];
    }
    const program =
      name === 'crun' ? new SealedProgram(installed.path, join(paths.sealed, 'crun')) : installed;
    return [[name, { name, program, stateRoot, features: runtimeFeatures(name, installed) }] as const];
  });
  if (found.length === 0) {
    throw new SwarmError('failed_precondition', 'no OCI runtime is installed on this host: apt install crun');
  }
  return new Map(found);
}

/** Returns the default runtime: the configured one, or else crun if it supports the host's cgroup setup. */
export function chooseRuntime(choice: {
  readonly paths: EnginePaths;
  readonly runtimes: ReadonlyMap<string, OciRuntime>;
  readonly configured: string | undefined;
  readonly log: Logger;
}): string {
  const { paths, runtimes, configured, log } = choice;
  if (configured !== undefined && !runtimes.has(configured)) {
    throw new SwarmError(
      'failed_precondition',
      `the OCI runtime ${configured} is not installed on this host`,
    );
  }
  const crunWorks = runtimes.has('crun') && makeCrunUsable(paths.runRoot);
  if (configured !== undefined) {
    return configured;
  }
  if (!crunWorks && runtimes.has('runc')) {
    log.warn({ runtime: 'runc' }, 'crun does not support the cgroup setup of this host; using runc');
    return 'runc';
  }
  return 'crun';
}
