import { isIP } from 'node:net';

import { SwarmError, defined, hostOf } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  STACK_LABEL,
  imagesOf,
  isForeignImage,
  projectPrefix,
  type BuildOptions,
  type ImageScope,
  type Node,
  type Service,
} from '@skep/model';
import type { BuildRestrictions } from '@skep/wire';

import { fullTag, parseImageName } from '../../cluster/images/image-name.ts';

const ISOLATED_NETWORKS: readonly string[] = ['default', 'bridge', 'none'];

/** What the user who requests a build may do besides building. */
export interface BuildPermissions {
  readonly userId: string;
  readonly isAdmin: boolean;
  /** The permission `host.network`. */
  readonly hasHostNetwork: boolean;
  /** The permission `image.write`. */
  readonly mayReplaceTags: boolean;
}

interface ClusterFacts {
  readonly nodes: readonly Node[];
  readonly services: readonly Service[];
  /** Absent in a cluster that has only the default project. */
  readonly imageScope?: ImageScope | undefined;
}

/**
 * Returns what a node must enforce for a build or upload. `stack` is the stack that will run the image.
 * @throws SwarmError `permission_denied` for a network that the user may not use.
 */
export function restrictionsOf(
  { userId, isAdmin, hasHostNetwork, mayReplaceTags }: BuildPermissions,
  { network = 'default', stack }: Pick<BuildOptions, 'network'> & { readonly stack?: string | undefined },
  { nodes, services, imageScope }: ClusterFacts,
): BuildRestrictions {
  const { project = DEFAULT_PROJECT, others } = imageScope ?? {};
  // The tokens of one user can be limited to different projects.
  const ofProject = defined({
    cacheScope: projectPrefix(project) + userId,
    imageScope: imageScope && defined({ project, others: others && [...others] }),
  });
  if (isAdmin) {
    return project === DEFAULT_PROJECT ? {} : ofProject;
  }
  if (!ISOLATED_NETWORKS.includes(network) && !(network === 'host' && hasHostNetwork)) {
    const needed = network === 'host' ? 'the permission host.network' : 'the role admin';
    const message = `a build on the network ${network} requires ${needed}; use the default network, or ask an administrator`;
    throw new SwarmError('permission_denied', message, {
      fields: [{ path: 'network', code: 'host.right', message }],
    });
  }
  return defined({
    ...ofProject,
    nodeAddresses: hasHostNetwork ? undefined : addressesOf(nodes),
    usedTags: mayReplaceTags ? undefined : usedTagsOf(services, stack, imageScope),
  });
}

function addressesOf(nodes: readonly Node[]): string[] {
  const addresses = nodes.flatMap(({ status, dataPathAddr = '', manager }) => [
    status.addr,
    dataPathAddr,
    manager === undefined ? '' : hostOf(manager.addr),
  ]);
  return [...new Set(addresses.filter((address) => isIP(address) !== 0 && !address.includes('%')))];
}

/** A tag counts even if the service has a digest too, because its next deploy resolves the tag again. */
function usedTagsOf(
  services: readonly Service[],
  stack: string | undefined,
  scope: ImageScope | undefined,
): Record<string, string> {
  // The error of a build shows this name. A service has the same prefix as the images of its project.
  const shown = (name: string): string =>
    scope !== undefined && isForeignImage(scope, name.toLowerCase()) ? 'of another project' : name;
  return Object.fromEntries(
    services
      .filter(({ spec }) => stack === undefined || spec.labels?.[STACK_LABEL] !== stack)
      .flatMap(({ spec }) =>
        imagesOf(spec.task.container).map((image) => [fullTag(parseImageName(image)), shown(spec.name)]),
      ),
  );
}
