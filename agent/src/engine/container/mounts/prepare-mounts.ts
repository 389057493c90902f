import { existsSync, statSync } from 'node:fs';
import { release } from 'node:os';

import { SwarmError, unwrap } from '@skep/kernel';
import { isPluginDriver } from '@skep/model';

import { runtimeOf, type EngineContext } from '../../context/engine-context.ts';
import type { OciMount } from '../../runtime/oci-types.ts';
import { KEPT_FLAGS, mountFlagsOf } from '../../runtime/system-calls.ts';
import type { ContainerRecord, ResolvedMount } from '../../state/container-record.ts';
import { sourcesOf } from '../../volume/copies/copy-names.ts';
import { mountAt } from '../../volume/plugin/bind-mounts.ts';
import { bindOptions } from './bind-options.ts';
import { mountImage } from './image-mounts.ts';
import { injectedFileMounts } from './managed-files.ts';
import { acquireVolume, publishVolumeEvent } from './volumes.ts';

/**
 * Prepares a container's volumes, image mounts, bind mounts, secrets and configs, and returns their OCI mounts. Call the
 * `guards` after the runtime has made these mounts: they throw if it may have bound something else.
 */
export async function prepareMounts(
  context: EngineContext,
  record: ContainerRecord,
  rootfs: string,
): Promise<{ readonly binds: OciMount[]; readonly guards: (() => void)[] }> {
  const binds: OciMount[] = [];
  const guards: (() => void)[] = [];
  context.volumes.directories.hold(record.id, sourcesOf(record.mounts));
  for (const mount of record.mounts) {
    if (mount.type === 'volume') {
      const { bind, guard } = await prepareVolume(context, record, mount, rootfs);
      binds.push(bind);
      guards.push(guard);
    } else if (mount.type === 'image') {
      const source = mountImage(context, record, mount, context.paths.container(record.id).bundle);
      binds.push({
        destination: mount.destination,
        type: 'bind',
        source,
        options: ['bind', 'ro', 'private'],
      });
    } else if (mount.type === 'bind') {
      if (!existsSync(mount.source)) {
        throw new SwarmError('invalid_argument', `bind source path does not exist: ${mount.source}`, {
          details: { reason: 'start.mount', params: { src: mount.source } },
        });
      }
      const options = optionsOf(context, record, { mount, source: mount.source });
      binds.push({ destination: mount.destination, type: 'bind', source: mount.source, options });
    }
  }
  return {
    binds: [...binds, ...injectedFileMounts(context.paths.container(record.id), record.files)],
    guards,
  };
}

function optionsOf(
  context: EngineContext,
  record: ContainerRecord,
  {
    mount,
    source,
    flags,
  }: {
    readonly mount: ResolvedMount;
    readonly source: string;
    readonly flags?: readonly string[] | undefined;
  },
): readonly string[] {
  return unwrap(
    bindOptions(mount, {
      sourceFlags: flags ?? mountFlagsOf(source),
      isDirectory: (mount.type === 'volume' && mount.subpath === undefined) || statSync(source).isDirectory(),
      kernelRelease: release(),
      runtimeProtectsSubmounts: runtimeOf(context, record).features.protectsSubmounts,
    }),
  );
}

async function prepareVolume(
  context: EngineContext,
  record: ContainerRecord,
  mount: ResolvedMount,
  rootfs: string,
): Promise<{ readonly bind: OciMount; readonly guard: () => void }> {
  const directory = await acquireVolume(context, record, { mount, rootfs, holder: record.id });
  const guard = isPluginDriver(mount.driver)
    ? context.volumes.plugins.mounts.guard(mount.name ?? '')
    : () => undefined;
  publishVolumeEvent(context, mount, { action: 'mount', container: record.id });
  const source =
    mount.subpath === undefined
      ? directory
      : context.volumes.mountSubpath(mount.name ?? '', record.id, mount.subpath);
  // statvfs(3) on the storage of a plugin could block the event loop.
  const flags = isPluginDriver(mount.driver)
    ? (await mountAt(directory))?.flags.filter((flag) => KEPT_FLAGS.includes(flag))
    : undefined;
  const options = optionsOf(context, record, { mount, source, flags });
  return { bind: { destination: mount.destination, type: 'bind', source, options }, guard };
}
