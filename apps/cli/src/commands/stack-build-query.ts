import type { BuildRecipe, StackBuild } from '@skep/compose';
import { defined } from '@skep/kernel';

import type { BuildContext } from './build-context.ts';
import { buildQuery } from './build.ts';

/** Converts the `build` section of a Compose service to the query string of `POST /build`. */
export function stackBuildQuery(
  { images, tags, recipe }: StackBuild,
  context: Pick<BuildContext, 'remote' | 'dockerfile'>,
  resources: { readonly session?: string | undefined; readonly contexts: ReadonlyMap<string, string> },
): string {
  const { args, labels, target, platform, network, cacheFrom, extraHosts, noCache, pull } = recipe;
  const flags = defined({
    tag: [...images, ...tags],
    buildArg: pairs(args),
    label: pairs(labels),
    ...{ target, platform, network, pull, cacheFrom },
    addHost: [...extraHosts],
    cache: !noCache,
    session: resources.session,
    buildContext: [...resources.contexts].map(([name, source]) => `${name}=${source}`),
  });
  const query = new URLSearchParams(buildQuery(flags, context));
  for (const [name, value] of limits(recipe)) {
    query.set(name, value);
  }
  return query.toString();
}

const pairs = (values: Readonly<Record<string, string>>): string[] =>
  Object.entries(values).map(([name, value]) => `${name}=${value}`);

function limits({ shmBytes, ulimits }: BuildRecipe): [string, string][] {
  const entries = ulimits.map(({ name, soft, hard }) => ({ Name: name, Soft: soft, Hard: hard }));
  return [
    ...(shmBytes === undefined ? [] : [['shmsize', String(shmBytes)] satisfies [string, string]]),
    ...(entries.length === 0 ? [] : [['ulimits', JSON.stringify(entries)] satisfies [string, string]]),
  ];
}
