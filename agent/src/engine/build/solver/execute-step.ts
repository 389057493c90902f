import { chmodSync, chownSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';
import { MEDIA_TYPES } from '@skep/oci';

import type { Operation } from '../../dockerfile/build-plan.ts';
import type { Layer } from '../cache/step-result.ts';
import { makeDirectories } from '../files/root-path.ts';
import { runCommand, type RunEnvironment } from '../run/run-step.ts';
import type { Build } from '../session/build.ts';
import { diffIdsOf } from '../session/snapshot.ts';
import { copyInputs, resolveOwner } from './copy-step.ts';

/** Docker cannot run an image with more layers. */
const LAYERS_MAX = 125;

/** Applies an operation on top of `below`, and stores the changes as a layer. */
export async function executeStep(
  build: Build,
  operation: Operation,
  below: readonly Layer[],
  environment: RunEnvironment,
): Promise<Layer> {
  const { workspace, context, signal } = build;
  signal.throwIfAborted();
  if (below.length >= LAYERS_MAX) {
    throw new SwarmError(
      'failed_precondition',
      `max depth exceeded: an image has at most ${LAYERS_MAX} layers, so combine some instructions`,
    );
  }
  const { merged, upper } = workspace.mountWritable(workspace.directoriesOf(below));
  if (operation.kind === 'run') {
    await runCommand(build, operation, merged, environment);
  } else if (operation.kind === 'copy') {
    await copyInputs(build, operation, environment.inputs, merged);
  } else {
    makeDirectories(merged, operation.path, await resolveOwner(build, merged, operation.chown));
  }
  workspace.unmount(merged);
  // The archive has no entry for the root, so other hosts would not see these changes.
  chownSync(upper, 0, 0);
  chmodSync(upper, 0o755);
  const { layer, contentBytes } = await archiveLayer(build, { root: upper }, below);
  await context.images.layers.adopt(upper, diffIdsOf([...below, layer]), contentBytes);
  return layer;
}

/** Adds the archive of a layer directory to the content store. It is compressed only when it is pushed. */
export async function archiveLayer(
  { workspace, files, context, signal }: Build,
  directory: { readonly root: string; readonly latestTimeMs?: number },
  below: readonly Layer[],
): Promise<{ readonly layer: Layer; readonly contentBytes: number }> {
  const archive = workspace.newPath();
  const { digest, size, contentBytes } = await files.run('pack', { ...directory, archive }, signal);
  const layer = { diffId: digest, digest, mediaType: MEDIA_TYPES.ociLayer, size };
  workspace.pinLayers([...below, layer]);
  await context.images.content.adopt(archive, layer);
  return { layer, contentBytes };
}

/** Unpacks the layers that the store has only as archives. */
export async function unpackLayers({ context, signal }: Build, layers: readonly Layer[]): Promise<void> {
  await context.images.layers.unpackAll(
    diffIdsOf(layers),
    layers.map(
      ({ diffId, digest }) =>
        () =>
          Promise.resolve({ diffId, archivePath: context.images.content.blobPath(digest), signal }),
    ),
  );
}
