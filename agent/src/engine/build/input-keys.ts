import { present } from '@skep/kernel';
import { parseReference, type StoredImage } from '@skep/oci';

import type { BuildPlan, Input, Source } from '../dockerfile/build-plan.ts';
import { atLines } from '../dockerfile/errors.ts';
import type { Dockerfile } from '../dockerfile/parse-dockerfile.ts';
import { isOnlyOnNodes } from '../image/shared-image.ts';
import { cacheKey } from './cache/cache-key.ts';
import type { Build } from './session/build.ts';
import type { StepInputs } from './sources/step-inputs.ts';

/** Identifies what an image was built from. Unlike the keys of steps, it does not depend on the node or the user. */
export interface InputKeys {
  /** Covers a base image from a registry by name only, because each node may have another version of it. */
  readonly inputs: string;
  /** Covers the IDs of all base images. */
  readonly bases: string;
}

export interface BaseImage {
  readonly name: string;
  readonly image: StoredImage;
}

interface BuildSources {
  readonly dockerfile: Dockerfile;
  readonly plan: BuildPlan;
  readonly bases: readonly BaseImage[];
  readonly inputs: StepInputs;
}

/**
 * Hashes the stages that the target needs, with the files and arguments that they read. It runs no step. Instructions
 * count as written, because the planned ones contain the environment of the base image.
 */
export async function inputKeysOf(
  build: Build,
  { dockerfile, plan, bases, inputs }: BuildSources,
): Promise<InputKeys> {
  const order = [...plan.stages.keys()];
  const sourceKey = (source: Source): unknown => {
    if (source.kind === 'image') {
      return baseKey(
        build,
        present(
          bases.find(({ image }) => image.id === source.id),
          'a resolved image',
        ),
      );
    }
    return source.kind === 'stage' ? order.indexOf(source.index) : source;
  };
  const inputKey = (input: Input): Promise<unknown> =>
    input.kind === 'files' && input.source.kind !== 'context'
      ? Promise.resolve(sourceKey(input.source))
      : inputs.contentKey(input);
  const parts: unknown[] = [];
  for (const { index, base, steps } of plan.stages.values()) {
    const { instructions } = present(dockerfile.stages[index], 'the definition of a stage');
    parts.push(
      sourceKey(base),
      steps.length,
      instructions.map(({ text, escape, heredocs }) => [text, escape, heredocs]),
    );
    for (const step of steps) {
      for (const input of step.inputs) {
        parts.push(await atLines(step.lines, () => inputKey(input)));
      }
    }
  }
  const { labels = {}, buildArgs = {}, networkMode = '', extraHosts = [] } = build.request;
  const { os, architecture } = plan.target.config;
  const settings = [
    sortedEntries(labels),
    sortedEntries(buildArgs).filter(([name]) => name.startsWith('BUILDKIT_')),
    [os, architecture, networkMode, extraHosts.toSorted()],
  ];
  return {
    inputs: cacheKey(parts, plan.stageArgs, plan.epochMs, settings),
    bases: cacheKey(bases.map(({ image }) => image.id)),
  };
}

/** A base that was built or loaded in the cluster is an input like a file. */
function baseKey({ context }: Build, { name, image }: BaseImage): string {
  const reference = parseReference(name);
  return reference.ok && !isOnlyOnNodes(reference.value, context.images.registryNamesOf(image.id))
    ? `${name} ${image.config.architecture}`
    : image.id;
}

function sortedEntries(values: Readonly<Record<string, string>>): [string, string][] {
  return Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1));
}
