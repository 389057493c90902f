import { defined } from '@skep/kernel';

import { DEFAULT_PROJECT, projectOfName, qualifiedName } from '../base/project-names.ts';
import { imageRepositoryOf } from '../base/registry-credentials.ts';
import { ProjectName } from '../base/slug-names.ts';
import type { ContainerSpec } from '../containers/container-spec.ts';

const DOCKER_HUB = 'docker.io';

/** The project for which images are resolved. */
export interface ImageScope {
  readonly project: string;
  /** The other projects. If absent, every valid prefix counts, so that no result reveals which projects exist. */
  readonly others?: readonly string[] | undefined;
}

/** Returns the repository of an image without Docker Hub's host and namespace. Its prefix is the image's project. */
export function localImageNameOf(image: string): string {
  const { registry, repository } = imageRepositoryOf(image);
  return registry === DOCKER_HUB ? repository.replace(/^library\//, '') : '';
}

/** Whether a reference starts with the host of a registry. */
export function hasRegistryHost(image: string): boolean {
  return /^(?:[^/]*[.:A-Z][^/]*|localhost)\//.test(image);
}

/**
 * Returns the name under which a project stores an image that it builds or uploads: `staging--app:1`. A registry host
 * becomes part of the path, so that no node contacts a host with the prefix. A qualified name is unchanged.
 */
export function qualifiedImage(project: string, image: string): string {
  if (project === DEFAULT_PROJECT) {
    return image;
  }
  const { registry, repository } = imageRepositoryOf(image);
  const host = registry.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  const path = registry === DOCKER_HUB ? localImageNameOf(image) : `${host.join('-')}/${repository}`;
  const [tagAndDigest = ''] = /(?::[^:/@]+)?(?:@.*)?$/.exec(image) ?? [];
  return qualifiedName(project, path) + tagAndDigest;
}

/** Whether an image has the prefix of another project. Images without a prefix are available to all projects. */
export function isForeignImage({ project, others }: ImageScope, image: string): boolean {
  const isProject = (name: string): boolean => others?.includes(name) ?? ProjectName.safeParse(name).success;
  return ![DEFAULT_PROJECT, project].includes(projectOfName(localImageNameOf(image), isProject));
}

/** Returns the digits of a reference that a node can take for an image ID or the start of one. */
export function imageIdPrefixOf(image: string): string | undefined {
  return /^(?:sha256:)?([0-9a-f]{1,64})$/.exec(image)?.[1];
}

/** Replaces the images of a container, its image mounts and its `pre_start` steps. */
export function mapImages(container: ContainerSpec, map: (image: string) => string): ContainerSpec {
  const { image, imageMounts, hooks } = container;
  const preStart = hooks?.preStart?.map((step) =>
    step.image === undefined ? step : { ...step, image: map(step.image) },
  );
  return defined({
    ...container,
    image: map(image),
    imageMounts: imageMounts?.map((mount) => ({ ...mount, image: map(mount.image) })),
    hooks: hooks && defined({ ...hooks, preStart }),
  });
}
