import { defined } from '@skep/kernel';
import type { BuildOptions } from '@skep/model';

import type { StackBuild } from './builds.ts';

/** Returns the options of a build through a manager, except for those that refer to files: contexts and secrets. */
export function buildOptionsOf({ images, tags, recipe }: StackBuild): BuildOptions {
  const { args, labels, target, platform, network, noCache, pull, shmBytes, dockerfileText } = recipe;
  return defined({
    ...{ labels, target, platform, network, noCache, pull, shmBytes, dockerfileText },
    tags: [...images, ...tags],
    buildArgs: args,
    extraHosts: [...recipe.extraHosts],
    cacheFrom: [...recipe.cacheFrom],
    ulimits: [...recipe.ulimits],
  });
}

/** Returns the build for `--rebuild`, which pulls its base images and runs every step. */
export function asRebuild(build: StackBuild): StackBuild {
  return { ...build, recipe: { ...build.recipe, pull: true, noCache: true } };
}
