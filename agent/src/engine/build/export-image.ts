import { hash } from 'node:crypto';

import { registerImage, renderImageConfig, type StoredImage } from '@skep/oci';

import type { BuildPlan } from '../dockerfile/build-plan.ts';
import { writeInlineCache } from './cache/inline-cache.ts';
import type { Layer } from './cache/step-result.ts';
import type { DeployedImages } from './deployed-images.ts';
import type { Build } from './session/build.ts';
import { diffIdsOf, formatTime, type Snapshot } from './session/snapshot.ts';
import { archiveLayer, unpackLayers } from './solver/execute-step.ts';

export interface ExportedImage {
  readonly image: StoredImage;
  readonly isNew: boolean;
  readonly epochMs: number | undefined;
}

/** Adds the result of a build to the image store, unless the same image is already there. */
export async function exportImage(
  build: Build,
  { target: { config }, epochMs }: BuildPlan,
  snapshot: Snapshot,
  deployed: DeployedImages | undefined,
): Promise<ExportedImage> {
  const { request, context, workspace } = build;
  const isRewritten = epochMs !== undefined && request.rewritesTimestamps === true;
  const layers = isRewritten ? await clampFileTimes(build, snapshot, epochMs) : snapshot.layers;
  const epoch = epochMs === undefined ? undefined : formatTime(epochMs);
  const firstTime = snapshot.history.find(({ created }) => created !== '')?.created ?? '';
  const addedHistory = snapshot.history.map((entry) => ({
    ...entry,
    created: epoch ?? (entry.created || firstTime),
  }));
  // Clients send labels in random order, which must not change the image id.
  const labels = Object.entries({ ...config.labels, ...request.labels }).sort(([a], [b]) => (a < b ? -1 : 1));
  const results = snapshot.results.map((result) => ({
    ...result,
    createdAtMs: epochMs ?? result.createdAtMs,
  }));
  const text = renderImageConfig(
    {
      ...config,
      created: epoch ?? addedHistory.at(-1)?.created ?? config.created,
      comment: '',
      labels: Object.fromEntries(labels),
      diffIds: diffIdsOf(layers),
      history: [...snapshot.baseHistory, ...addedHistory],
    },
    // The keys depend on the original layers, so they would make the image irreproducible.
    isRewritten ? {} : { ...writeInlineCache(results), ...deployed?.configFields },
  );
  const existing = deployed?.findByConfig(text) ?? context.images.find(`sha256:${hash('sha256', text)}`);
  const files = { configBytes: Buffer.from(text), layers, references: [] };
  const image = existing ?? (await registerImage(context.images, files, (digest) => workspace.pin(digest)));
  workspace.pin(image.id);
  return { image, isNew: existing === undefined, epochMs };
}

/** The layers of the base image keep their digests. */
async function clampFileTimes(
  build: Build,
  snapshot: Snapshot,
  latestTimeMs: number,
): Promise<readonly Layer[]> {
  const layers = snapshot.layers.slice(0, snapshot.layers.length - snapshot.results.length);
  for (const root of build.workspace.directoriesOf(snapshot.layers).toReversed().slice(layers.length)) {
    layers.push((await archiveLayer(build, { root, latestTimeMs }, layers)).layer);
  }
  await unpackLayers(build, layers);
  return layers;
}
