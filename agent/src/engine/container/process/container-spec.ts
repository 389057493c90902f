import { release } from 'node:os';

import { SwarmError, defined, unwrap } from '@skep/kernel';

import type { ContainerConfig, GpuRequest } from '../../api/container-config.ts';
import { cgroupsPathOf, runtimeOf, type EngineContext } from '../../context/engine-context.ts';
import type { OciRuntime } from '../../runtime/conmon.ts';
import { readProcFile } from '../../runtime/oci-runtime.ts';
import type { OciMount, OciSpec } from '../../runtime/oci-types.ts';
import { readOwnOomScore } from '../../runtime/oom-score.ts';
import { readInRoot } from '../../runtime/system-calls.ts';
import { readCdiFiles } from '../../spec/cdi-files.ts';
import { chooseGpus, mergeDeviceEdits, type DeviceEdits } from '../../spec/cdi.ts';
import { allDevices, resolveDevices, resolveDisks } from '../../spec/host-devices.ts';
import type { GrantedDevice } from '../../spec/oci-resources.ts';
import { buildOciSpec } from '../../spec/oci-spec.ts';
import type { ContainerRecord } from '../../state/container-record.ts';
import { resolveUser, type UserDatabase } from '../../state/user-lookup.ts';
import { prepareProfile } from '../config/apparmor-options.ts';
import { findInitProgram } from '../config/init-program.ts';
import { networkFileMounts, readSecretVariables } from '../mounts/managed-files.ts';
import { linkedEnvironment } from '../network/links.ts';
import { pathsInUse } from '../network/shared-namespace.ts';
import { chooseNamespaces, prepareShm, type PreparedNamespaces } from './namespaces.ts';

const PASSWD_BYTES_MAX = 1024 * 1024;
/** crun(1): a base64 BPF program that is used in place of the profile. */
const SECCOMP_FILTER_ANNOTATION = 'run.oci.seccomp_bpf_data';
/** In /proc/<pid>/status. */
const SECCOMP_MODE_FILTER = '2';
const INIT_TARGET = '/sbin/docker-init';

/** Builds the OCI spec of a container whose root filesystem, network and mounts are prepared. */
export function makeSpec(
  context: EngineContext,
  record: ContainerRecord,
  prepared: Pick<PreparedNamespaces, 'networkPath' | 'userNamespacePath'> & {
    readonly rootfs: string;
    readonly binds: readonly OciMount[];
  },
): OciSpec {
  const { config, effective } = record;
  const paths = pathsInUse(context, record);
  const user = unwrap(
    resolveUser(effective.user, config.security?.groupAdd ?? [], readUserDatabase(prepared.rootfs)),
  );
  const initProgram = config.init === true ? findInitProgram() : undefined;
  const initMounts: OciMount[] =
    initProgram === undefined
      ? []
      : [{ destination: INIT_TARGET, type: 'bind', source: initProgram, options: ['bind', 'ro'] }];
  const gpus = gpuParts(config.resources?.gpus ?? []);
  const links = linkedEnvironment(context.containers, record);
  const secrets = readSecretVariables(paths, record);
  const spec = unwrap(
    buildOciSpec(
      defined({
        config,
        effective: { ...effective, env: [...links, ...effective.env, ...gpus.env, ...secrets] },
        rootfsPath: prepared.rootfs,
        cgroupsPath: cgroupsPathOf(context, record),
        user: { ...user, additionalGids: [...user.additionalGids, ...gpus.groups] },
        namespaces: chooseNamespaces(context, record, prepared),
        idMap: record.idMap,
        binds: [
          ...withoutOverridden(networkFileMounts(paths, config.readOnlyRootfs), prepared.binds),
          ...initMounts,
          ...gpus.mounts,
          ...prepared.binds,
        ],
        shmSource: prepareShm(context, record),
        devices: grantedDevices(config, gpus),
        disks: resolveDisks(config.resources?.blockIoLimits ?? []),
        initPath: initProgram && INIT_TARGET,
        availableCapabilities: context.availableCapabilities,
        ownOomScoreAdj: readOwnOomScore(),
        architecture: context.architecture,
        kernelRelease: release(),
        seccompIsAvailable: context.seccompIsAvailable,
        appArmorProfile: prepareProfile(context, config.security),
        hooks: gpus.hooks,
      }),
    ),
  );
  return withCompiledSeccomp(
    context,
    runtimeOf(context, record),
    withoutRedundantIdMap(context, record, spec),
  );
}

export function readUserDatabase(rootfs: string): UserDatabase {
  return {
    passwd: readInRoot(rootfs, '/etc/passwd', PASSWD_BYTES_MAX),
    group: readInRoot(rootfs, '/etc/group', PASSWD_BYTES_MAX),
  };
}

/** A privileged container gets all host devices, except where a requested device has the same path. */
function grantedDevices({ resources, security }: ContainerConfig, gpus: DeviceEdits): GrantedDevice[] {
  const devices = resolveDevices([...(resources?.devices ?? []), ...gpus.devices]);
  const named = new Set(devices.map(({ device }) => device.path));
  const others = security?.privileged === true ? allDevices() : [];
  return [...others.filter(({ device }) => !named.has(device.path)), ...devices];
}

/** Reads the CDI files only if the container requests devices. */
function gpuParts(requests: readonly GpuRequest[]): DeviceEdits {
  return mergeDeviceEdits(requests.length === 0 ? [] : unwrap(chooseGpus(requests, readCdiFiles())));
}

/** The user namespace already has its mapping, and newer runtimes read it from there. */
function withoutRedundantIdMap(context: EngineContext, record: ContainerRecord, spec: OciSpec): OciSpec {
  const { uidMappings: _uids, gidMappings: _gids, ...linux } = spec.linux;
  return runtimeOf(context, record).features.readsIdMap ? { ...spec, linux } : spec;
}

/** Passes the precompiled seccomp filter to a runtime that supports it. Other runtimes compile the profile. */
export function withCompiledSeccomp(
  context: EngineContext,
  { name, features }: OciRuntime,
  spec: OciSpec,
): OciSpec {
  const { seccomp, ...linux } = spec.linux;
  if (seccomp !== undefined && !features.hasSeccomp) {
    throw new SwarmError('failed_precondition', unfilteredMessage(`${name} was built without seccomp`, name));
  }
  const filter =
    seccomp === undefined || !features.takesCompiledFilter ? undefined : context.seccomp.compile(seccomp);
  if (filter === undefined) {
    return spec;
  }
  return { ...spec, annotations: { ...spec.annotations, [SECCOMP_FILTER_ANNOTATION]: filter }, linux };
}

/**
 * Verifies that a created process has the seccomp filter of its spec. Skipped with `no-new-privileges`, where the
 * runtime installs the filter just before exec.
 * @throws SwarmError `failed_precondition` if the filter is missing.
 */
export function requireFilter(spec: OciSpec, { pid, runtime }: { pid: number; runtime: string }): void {
  const isFiltered =
    spec.linux.seccomp !== undefined || spec.annotations?.[SECCOMP_FILTER_ANNOTATION] !== undefined;
  if (!isFiltered || spec.process.noNewPrivileges) {
    return;
  }
  const mode = /^Seccomp:\s*(\d)/m.exec(readProcFile(pid, 'status') ?? '')?.[1];
  if (mode !== undefined && mode !== SECCOMP_MODE_FILTER) {
    throw new SwarmError(
      'failed_precondition',
      unfilteredMessage(`${runtime} did not apply a seccomp filter`, runtime),
    );
  }
}

function unfilteredMessage(reason: string, runtime: string): string {
  return (
    `the container's system calls would not be filtered: ${reason}. Install a current version of ${runtime}, ` +
    'or disable filtering with --security-opt seccomp=unconfined'
  );
}

function withoutOverridden(mounts: readonly OciMount[], overrides: readonly OciMount[]): OciMount[] {
  return mounts.filter((mount) => !overrides.some((other) => other.destination === mount.destination));
}
