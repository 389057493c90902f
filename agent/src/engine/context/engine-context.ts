import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';
import type { LogSettings } from '@skep/model';
import type { ArchivePool, ImageStore } from '@skep/oci';
import type { Logger } from 'pino';

import type { NodeLogging } from '../api/engine-api.ts';
import type { NetworkProvider } from '../api/network-provider.ts';
import type { AppArmor } from '../runtime/apparmor.ts';
import type { CgroupHost } from '../runtime/cgroup-host.ts';
import type { CgroupLock } from '../runtime/cgroup-lock.ts';
import type { OciRuntime } from '../runtime/conmon.ts';
import type { ExitWatcher } from '../runtime/exit-watcher.ts';
import type { HostPrograms } from '../runtime/program-versions.ts';
import type { SeccompCompiler } from '../runtime/seccomp-compiler.ts';
import { secretVariablesOf, type ContainerRecord } from '../state/container-record.ts';
import type { ContainerStore } from '../state/container-store.ts';
import type { EnginePaths } from '../state/engine-paths.ts';
import type { EventBus } from '../state/event-bus.ts';
import type { StateDb } from '../state/state-db.ts';
import type { UserNamespaces } from '../state/user-namespaces.ts';
import type { LocalVolumes } from '../volume/local/local-volumes.ts';

/** The dependencies that all parts of the engine share. Created when the engine opens. */
export interface EngineContext {
  readonly log: Logger;
  readonly paths: EnginePaths;
  readonly db: StateDb;
  readonly events: EventBus;
  readonly images: ImageStore;
  readonly pool: ArchivePool;
  /** A separate pool, so that slow file transfers by users do not block image unpacking and new volumes. */
  readonly transferPool: ArchivePool;
  readonly containers: ContainerStore;
  /** The engine's Docker API socket, which replaces /var/run/docker.sock in bind mounts. */
  readonly apiSocket: string | undefined;
  readonly volumes: LocalVolumes;
  readonly exits: ExitWatcher;
  /** Without a provider, only the network modes `none`, `host` and `container:` work. */
  readonly networks: NetworkProvider | undefined;
  readonly userNamespaces: UserNamespaces;
  readonly cgroups: CgroupHost;
  readonly cgroupLock: CgroupLock;
  /** A container's cgroup is `<parent>/<id>`. */
  readonly cgroupParent: string;
  readonly programs: HostPrograms['programs'];
  readonly conmonPath: string;
  readonly runtimes: ReadonlyMap<string, OciRuntime>;
  readonly defaultRuntime: string;
  readonly availableCapabilities: readonly string[];
  /** Go's name, such as `amd64`. */
  readonly architecture: string;
  readonly seccompIsAvailable: boolean;
  readonly seccomp: SeccompCompiler;
  readonly appArmor: AppArmor;
  /** The cluster's default for new containers. Undefined outside a cluster, and in one that has no default. */
  clusterLogDriver?: LogSettings['driver'];
  /** The node's own default, if its settings have one. */
  readonly logging: NodeLogging | undefined;
}

/** Returns a container's OCI runtime with the state directory that it uses, or undefined if it is not installed. */
export function findRuntime(context: EngineContext, record: ContainerRecord): OciRuntime | undefined {
  const runtime = context.runtimes.get(record.runtime);
  return runtime === undefined || secretVariablesOf(record).length === 0
    ? runtime
    : { ...runtime, stateRoot: context.paths.container(record.id).privateRuntime };
}

/** Returns a container's OCI runtime. @throws SwarmError `failed_precondition` if it is not installed. */
export function runtimeOf(context: EngineContext, record: ContainerRecord): OciRuntime {
  const runtime = findRuntime(context, record);
  if (runtime === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `the OCI runtime ${record.runtime} is not installed on this host`,
    );
  }
  return runtime;
}

/** The path of a container's cgroup, below the root of each hierarchy. */
export function cgroupsPathOf(context: EngineContext, record: ContainerRecord): string {
  const parent = record.config.resources?.cgroupParent;
  return join(parent === undefined || parent === '' ? context.cgroupParent : `/${parent}`, record.id);
}
