import { defined, fail, ok, type Result } from '@skep/kernel';
import { z } from 'zod';

import type { DeviceMapping, GpuRequest } from '../api/container-config.ts';
import type { OciHook, OciHooks, OciMount } from '../runtime/oci-types.ts';

const OptionalStrings = z.array(z.string()).optional();

/** The changes that a device makes to a container. */
const CdiEdits = z.object({
  env: OptionalStrings,
  deviceNodes: z
    .array(
      z.object({ path: z.string(), hostPath: z.string().optional(), permissions: z.string().optional() }),
    )
    .optional(),
  mounts: z
    .array(
      z.object({
        hostPath: z.string(),
        containerPath: z.string(),
        type: z.string().optional(),
        options: OptionalStrings,
      }),
    )
    .optional(),
  hooks: z
    .array(
      z.object({
        hookName: z.enum([
          'prestart',
          'createRuntime',
          'createContainer',
          'startContainer',
          'poststart',
          'poststop',
        ]),
        path: z.string(),
        args: OptionalStrings,
        env: OptionalStrings,
        timeout: z.number().optional(),
      }),
    )
    .optional(),
  additionalGids: z.array(z.int().nonnegative()).optional(),
});
export type CdiEdits = z.infer<typeof CdiEdits>;

/** A Container Device Interface (CDI) specification. */
export const CdiFile = z.object({
  /** `nvidia.com/gpu` */
  kind: z.string(),
  containerEdits: CdiEdits.optional(),
  devices: z.array(z.object({ name: z.string(), containerEdits: CdiEdits.optional() })),
});
export type CdiFile = z.infer<typeof CdiFile>;

const ALL = 'all';

/** Returns the edits of the requested devices. The error for a missing device lists the available ones. */
export function chooseGpus(
  requests: readonly GpuRequest[],
  files: readonly CdiFile[],
): Result<readonly CdiEdits[]> {
  const chosen = new Map<CdiFile, Set<string>>();
  for (const request of requests) {
    const requested = namesOf(request, files);
    if (!requested.ok) {
      return requested;
    }
    for (const { kind, name } of requested.value) {
      const file = files.find(
        (one) => one.kind === kind && one.devices.some((device) => device.name === name),
      );
      if (file === undefined) {
        return fail('failed_precondition', missingDeviceMessage(kind, name, files));
      }
      chosen.set(file, (chosen.get(file) ?? new Set()).add(name));
    }
  }
  return ok(
    [...chosen].flatMap(([{ containerEdits = {}, devices }, names]) => [
      containerEdits,
      ...devices.flatMap((device) => (names.has(device.name) ? [device.containerEdits ?? {}] : [])),
    ]),
  );
}

/** The merged edits of several devices, in the engine's types. */
export interface DeviceEdits {
  readonly env: readonly string[];
  readonly devices: readonly DeviceMapping[];
  readonly mounts: readonly OciMount[];
  readonly hooks: OciHooks | undefined;
  readonly groups: readonly number[];
}

export function mergeDeviceEdits(edits: readonly CdiEdits[]): DeviceEdits {
  const hooks = edits.flatMap((edit) => edit.hooks ?? []);
  const byHookName = Map.groupBy(hooks, ({ hookName }) => hookName);
  return {
    env: edits.flatMap(({ env = [] }) => env),
    devices: edits.flatMap(({ deviceNodes = [] }) =>
      deviceNodes.map(({ path, hostPath = path, permissions = 'rwm' }) => ({
        pathOnHost: hostPath,
        pathInContainer: path,
        permissions,
      })),
    ),
    mounts: edits.flatMap(({ mounts = [] }) => mounts.map(toMount)),
    hooks:
      hooks.length === 0
        ? undefined
        : Object.fromEntries([...byHookName].map(([point, group]) => [point, group.map(toHook)])),
    groups: [...new Set(edits.flatMap(({ additionalGids = [] }) => additionalGids))],
  };
}

type CdiMount = NonNullable<CdiEdits['mounts']>[number];

function toMount({ hostPath, containerPath, type = 'bind', options = [] }: CdiMount): OciMount {
  const isBound = type !== 'bind' || options.includes('bind') || options.includes('rbind');
  const all = isBound ? options : ['rbind', ...options];
  return { destination: containerPath, type, source: hostPath, options: all };
}

function toHook({ hookName: _point, ...hook }: NonNullable<CdiEdits['hooks']>[number]): OciHook {
  return defined<OciHook>(hook);
}

interface DeviceName {
  readonly kind: string;
  readonly name: string;
}

function namesOf({ driver, count, ids }: GpuRequest, files: readonly CdiFile[]): Result<DeviceName[]> {
  if (driver === 'cdi') {
    return ok((ids ?? []).map(parseQualifiedName));
  }
  const kind =
    driver === undefined
      ? (files.find((file) => file.kind.endsWith('/gpu'))?.kind ?? 'nvidia.com/gpu')
      : `${driver}.com/gpu`;
  if (ids !== undefined) {
    return ok(ids.map((name) => ({ kind, name })));
  }
  const names = files
    .filter((file) => file.kind === kind)
    .flatMap(({ devices }) => devices.map(({ name }) => name));
  if (count === undefined) {
    const all = names.includes(ALL) || names.length === 0 ? [ALL] : names;
    return ok(all.map((name) => ({ kind, name })));
  }
  // A device may be listed both by index and by serial number.
  const numbers = names.filter((name) => /^\d+$/.test(name)).sort((a, b) => Number(a) - Number(b));
  const single = numbers.length > 0 ? numbers : names.filter((name) => name !== ALL);
  return single.length < count
    ? fail(
        'failed_precondition',
        names.length === 0
          ? missingDeviceMessage(kind, '0', files)
          : `${String(count)} ${kind} devices requested, but this node has ${String(single.length)}`,
      )
    : ok(single.slice(0, count).map((name) => ({ kind, name })));
}

function parseQualifiedName(text: string): DeviceName {
  const split = text.indexOf('=');
  return { kind: text.slice(0, Math.max(0, split)), name: text.slice(split + 1) };
}

function missingDeviceMessage(kind: string, name: string, files: readonly CdiFile[]): string {
  const names = files
    .filter((file) => file.kind === kind)
    .flatMap(({ devices }) => devices.map((one) => one.name));
  return names.length === 0
    ? `this node has no devices of kind "${kind}": no CDI specification in /etc/cdi or /run/cdi lists any; generate one with the vendor's tools`
    : `this node has no device ${kind}=${name}; available devices: ${names.slice(0, 20).join(', ')}`;
}
