import { defined, unwrap } from '@skep/kernel';

import type { BuildResources } from '../../api/build-api.ts';
import { prepareProfile } from '../../container/config/apparmor-options.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import type { RunOperation } from '../../dockerfile/build-plan.ts';
import type { OciMount, OciSpec } from '../../runtime/oci-types.ts';
import { readOwnOomScore } from '../../runtime/oom-score.ts';
import { buildOciSpec } from '../../spec/oci-spec.ts';
import type { ResolvedUser } from '../../state/user-lookup.ts';

const PRIVATE = { kind: 'private' } as const;
const INHERITED = { kind: 'host' } as const;
/** If a node runs out of memory, the kernel kills a build before any application. */
const OOM_SCORE_ADJ = 1000;

export interface RunContainer {
  readonly id: string;
  readonly rootfs: string;
  readonly operation: RunOperation;
  readonly env: readonly string[];
  readonly user: ResolvedUser;
  readonly mounts: readonly OciMount[];
  /** Otherwise the container uses the network namespace in which the runtime starts. */
  readonly isIsolated: boolean;
  /** Raw sockets would bypass the firewall of the build. */
  readonly hasFirewall: boolean;
  readonly resources: BuildResources;
}

/** The parent of the cgroups of RUN steps. */
export function buildCgroups({ cgroupParent }: Pick<EngineContext, 'cgroupParent'>): string {
  return `${cgroupParent}/build`;
}

/** A RUN step has the capabilities, seccomp filter and AppArmor profile of a container without options. */
export function runSpec(context: EngineContext, container: RunContainer): OciSpec {
  const { id, env, user, operation } = container;
  const {
    cpuPeriodUs: cpuPeriodMicros,
    cpuQuotaUs: cpuQuotaMicros,
    shmBytes,
    ...limits
  } = container.resources;
  const resources = defined({
    ...limits,
    oomScoreAdj: OOM_SCORE_ADJ,
    cpuPeriodMicros,
    cpuQuotaMicros,
    shmBytes: shmBytes === 0 ? undefined : shmBytes,
  });
  const spec = unwrap(
    buildOciSpec({
      config: {
        image: '',
        resources,
        ...(container.hasFirewall ? { security: { capDrop: ['NET_RAW'] } } : {}),
      },
      effective: {
        ...operation,
        cmd: operation.args,
        entrypoint: [],
        stopSignal: '',
        labels: {},
        exposedPorts: [],
        healthcheck: undefined,
      },
      rootfsPath: container.rootfs,
      cgroupsPath: `${buildCgroups(context)}/${id}`,
      user,
      namespaces: {
        pid: PRIVATE,
        ipc: PRIVATE,
        uts: PRIVATE,
        user: INHERITED,
        network: container.isIsolated ? PRIVATE : INHERITED,
        cgroup: context.cgroups.version === 2 ? PRIVATE : INHERITED,
      },
      binds: container.mounts,
      shmSource: undefined,
      devices: [],
      disks: [],
      initPath: undefined,
      availableCapabilities: context.availableCapabilities,
      ownOomScoreAdj: readOwnOomScore(),
      architecture: context.architecture,
      seccompIsAvailable: context.seccompIsAvailable,
      appArmorProfile: prepareProfile(context),
    }),
  );
  // Unlike a container, a step has no HOSTNAME variable.
  return { ...spec, process: { ...spec.process, env } };
}
