import { defined } from '@skep/kernel';

import type { DocumentPath, Report } from '../diagnostics/diagnostics.ts';
import { isRemoteContext } from '../files/stack-files.ts';
import { composeBuild, type ComposeBuild } from '../shape/build-keys.ts';
import type { ComposeFile, ComposeService } from '../shape/compose-file.ts';
import { toRecord, type KeyValues } from '../shape/scalars.ts';
import { treeAt, type Tree } from '../tree/tree.ts';
import { buildResourcesOf, type BuildResources } from './build-resources.ts';
import { imageOf, isImageName } from './image-name.ts';

export interface BuildRecipe extends BuildResources {
  /** A directory relative to the stack's, or a repository URL. */
  readonly context: string;
  /** Relative to the context. */
  readonly dockerfile?: string;
  readonly dockerfileText?: string;
  readonly args: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  readonly target?: string;
  readonly network?: string;
  /** `name:address` */
  readonly extraHosts: readonly string[];
  readonly noCache: boolean;
  readonly pull: boolean;
  readonly platform?: string;
  readonly shmBytes?: number;
  readonly ulimits: readonly { readonly name: string; readonly soft: number; readonly hard: number }[];
  readonly cacheFrom: readonly string[];
}

export interface StackBuild {
  /** The keys of the services that share this build. */
  readonly services: readonly string[];
  /** The image names that these services run. */
  readonly images: readonly string[];
  /** Additional tags. */
  readonly tags: readonly string[];
  readonly recipe: BuildRecipe;
}

interface BuildsInput {
  readonly root: Tree;
  readonly file: ComposeFile;
  readonly stackName: string;
  readonly variables: Readonly<Record<string, string>>;
  readonly report: Report;
}

/** Returns the builds of a stack. Identical builds are merged into one, with an image name for each service. */
export function buildsOf({ root, file, stackName, variables, report }: BuildsInput): StackBuild[] {
  const builds = new Map<string, StackBuild>();
  const recipes = new Map<string, { readonly key: string; readonly recipe: string }>();
  for (const [key, service] of file.services ?? []) {
    const path = ['services', key, 'build'];
    const tree = treeAt(root, path);
    const build =
      service.build === undefined || tree === undefined ? undefined : composeBuild({ tree, path }, report);
    if (build === undefined) {
      continue;
    }
    checkUnsupported(build, { key, path, stackName, report });
    checkTags(build, { key, path, stackName, report });
    const image = imageOf(key, service, stackName);
    const recipe = {
      ...recipeOf(build, service, variables),
      ...buildResourcesOf(build, { key, path, file, variables, report }),
    };
    const fingerprint = JSON.stringify(recipe);
    const other = recipes.get(image);
    if (other !== undefined && other.recipe !== fingerprint) {
      const message = `${key} and ${other.key} build different images with the same name ${image}; set a different image for one of them`;
      report({ severity: 'error', path, atKey: true, message });
    }
    recipes.set(image, { key, recipe: fingerprint });
    const existing = builds.get(fingerprint) ?? { services: [], images: [], tags: [], recipe };
    builds.set(fingerprint, {
      services: [...existing.services, key],
      images: [...new Set([...existing.images, image])],
      tags: [...new Set([...existing.tags, ...(build.tags ?? [])])],
      recipe,
    });
  }
  return [...builds.values()];
}

function recipeOf(
  build: ComposeBuild,
  service: ComposeService,
  variables: BuildsInput['variables'],
): Omit<BuildRecipe, keyof BuildResources> {
  return defined({
    context: build.context ?? '.',
    dockerfile: build.dockerfile_inline === undefined ? build.dockerfile : undefined,
    dockerfileText: build.dockerfile_inline,
    args: resolveBuildArgs(build.args, variables),
    labels: toRecord(build.labels),
    target: build.target,
    network: build.network,
    extraHosts: (build.extra_hosts ?? []).map((line) => line.replace(/[:=]/, ':')),
    noCache: build.no_cache === true,
    pull: build.pull === true,
    platform: build.platforms?.[0] ?? service.platform,
    shmBytes: build.shm_size,
    ulimits: [...(build.ulimits ?? [])].map(([name, { soft, hard }]) => ({
      name,
      soft: soft ?? hard ?? 0,
      hard: hard ?? soft ?? 0,
    })),
    cacheFrom: (build.cache_from ?? []).flatMap(imageToCacheFrom),
  });
}

/**
 * An argument without a value takes it from the build environment. If it is unset there, the Dockerfile's default
 * applies.
 */
function resolveBuildArgs(
  written: KeyValues | undefined,
  variables: BuildsInput['variables'],
): Record<string, string> {
  return Object.fromEntries(
    [...(written ?? [])].flatMap(([name, text]): [string, string][] => {
      const value = text ?? (Object.hasOwn(variables, name) ? variables[name] : undefined);
      return value === undefined ? [] : [[name, value]];
    }),
  );
}

/** Accepts `shop:cache`, or BuildKit's `type=registry,ref=shop:cache`. */
function imageToCacheFrom(source: string): string[] {
  if (!source.includes('=')) {
    return [source];
  }
  const parts = new Map(source.split(',').map((part) => [part.split('=')[0], part.replace(/^[^=]*=/, '')]));
  const reference = parts.get('ref');
  return parts.get('type') === 'registry' && reference !== undefined ? [reference] : [];
}

interface BuildSite {
  readonly key: string;
  readonly path: DocumentPath;
  readonly stackName: string;
  readonly report: Report;
}

/** Options that only Docker's builder supports. */
const UNSUPPORTED_OPTIONS = ['entitlements', 'privileged'] as const;
const IGNORED_OPTIONS = ['cache_to', 'no_cache_filter', 'provenance', 'sbom'] as const;

function checkUnsupported(build: ComposeBuild, { key, path, stackName, report }: BuildSite): void {
  const remedy = `run "docker compose -p ${stackName} build ${key}" on this host, then deploy with --no-build`;
  const reject = (name: keyof ComposeBuild, what: string): void => {
    report({ severity: 'error', path: [...path, name], atKey: true, message: `${key}: ${what}; ${remedy}` });
  };
  for (const name of UNSUPPORTED_OPTIONS) {
    if (build[name] === true) {
      reject(name, `stack deploy cannot build with ${name}`);
    }
  }
  const linked = [...(build.additional_contexts ?? [])].find(([, source]) => source?.startsWith('service:'));
  if (linked !== undefined) {
    reject(
      'additional_contexts',
      `stack deploy cannot use another service's image as a build context (${linked[0]})`,
    );
  }
  if ((build.platforms?.length ?? 0) > 1) {
    reject('platforms', 'stack deploy cannot build for multiple platforms');
  }
  if (build.dockerfile_inline !== undefined && isRemoteContext(build.context ?? '.')) {
    reject('dockerfile_inline', 'stack deploy cannot combine dockerfile_inline with a remote context');
  }
  for (const name of IGNORED_OPTIONS) {
    if (build[name] !== undefined) {
      const message = `${name}: has no effect on builds by stack deploy`;
      report({ severity: 'warning', path: [...path, name], atKey: true, message });
    }
  }
}

function checkTags({ tags = [] }: ComposeBuild, { path, report }: BuildSite): void {
  for (const [index, tag] of tags.entries()) {
    if (!isImageName(tag) || tag.includes('@')) {
      const message = `"${tag.slice(0, 80)}" is not a valid image name; use a lowercase name:tag`;
      report({ severity: 'error', path: [...path, 'tags', index], message });
    }
  }
}
