import { posix } from 'node:path';

import { buildOptionsOf, isRemoteContext, type StackBuild } from '@skep/compose';
import { SwarmError } from '@skep/kernel';
import type { BuildOptions } from '@skep/model';

import { resolvePath } from './stack-files.ts';

/** One build of a stack from Git. All paths start at the root of the repository. */
export interface GitBuildPlan {
  readonly services: readonly string[];
  /** The image names that these services run. */
  readonly images: readonly string[];
  /** The options that need no file of the repository. */
  readonly options: BuildOptions;
  /** Absent for a remote context. */
  readonly directory: string | undefined;
  /** Set if the Dockerfile is outside the context. */
  readonly dockerfilePath: string | undefined;
  readonly contexts: readonly { readonly name: string; readonly directory: string }[];
  readonly secrets: readonly { readonly id: string; readonly path: string }[];
}

/**
 * Resolves the paths of a build against `folder`, the directory of the Compose file.
 * @throws SwarmError `invalid_argument` for a path outside the repository, or an SSH agent.
 */
export function planGitBuild(build: StackBuild, folder: string): GitBuildPlan {
  const { services, images, recipe } = build;
  const reject = (key: string, problem: string): never => {
    const path = `services.${services[0] ?? ''}.build.${key}`;
    throw new SwarmError('invalid_argument', `${path}: ${problem}`, {
      fields: [{ path, code: 'invalid', message: problem }],
    });
  };
  const resolve = (key: string, base: string, path: string): string =>
    resolvePath(base, path) ??
    reject(key, `${path} is outside the repository; use a relative path within it`);
  if (recipe.ssh.length > 0) {
    reject('ssh', 'Git sync has no SSH agent; pass a key as a build secret');
  }
  const directory = isRemoteContext(recipe.context) ? undefined : resolve('context', folder, recipe.context);
  const contexts = Object.entries(recipe.contexts);
  const options: BuildOptions = {
    ...buildOptionsOf(build),
    contexts: contexts.flatMap(([name, url]) => (isRemoteContext(url) ? [{ name, url }] : [])),
    secrets: Object.fromEntries(
      recipe.secrets.flatMap((secret) =>
        'text' in secret ? [[secret.id, Buffer.from(secret.text).toString('base64')]] : [],
      ),
    ),
  };
  let dockerfilePath: string | undefined;
  if (directory === undefined) {
    Object.assign(options, { remote: recipe.context, dockerfile: recipe.dockerfile });
  } else if (recipe.dockerfile !== undefined) {
    const path = resolve('dockerfile', directory, recipe.dockerfile);
    const inside = posix.relative(`/${directory}`, `/${path}`);
    dockerfilePath = inside.startsWith('../') ? path : undefined;
    options.dockerfile = dockerfilePath === undefined ? inside : undefined;
  }
  return {
    ...{ services, images, options, directory, dockerfilePath },
    contexts: contexts.flatMap(([name, path]) =>
      isRemoteContext(path) ? [] : [{ name, directory: resolve('additional_contexts', folder, path) }],
    ),
    secrets: recipe.secrets.flatMap((secret) =>
      'file' in secret ? [{ id: secret.id, path: resolve('secrets', folder, secret.file) }] : [],
    ),
  };
}
