import { SwarmError } from '@skep/kernel';
import { type Node } from '@skep/model';
import { settingValue } from '@skep/model/settings';

import { platformName } from '../../cluster/images/tag-resolution.ts';

/** Nodes with this label set to `true` run the builds that name no node. */
const BUILDER_LABEL = 'skep.builder';

export const isBuilder = ({ spec }: Node): boolean => settingValue(spec.labels, BUILDER_LABEL) === 'true';

export const nameOf = ({ id, spec, description }: Node): string => spec.name || (description?.hostname ?? id);

/**
 * Returns the node for a build that names none. The choice does not depend on load, so consecutive builds find their
 * cache, and a tag does not end up on different images on different nodes. `platform` is that of the image to build.
 * @throws SwarmError `failed_precondition` if no node can build.
 */
export function chooseBuildNode(nodes: readonly Node[], platform?: string): Node {
  const labelled = nodes.filter(isBuilder);
  // A dedicated builder is usually drained, so that it runs no tasks.
  const allowed = labelled.length > 0 ? labelled : nodes.filter(({ spec }) => spec.availability === 'active');
  const [os = '', architecture] = platform?.split('/') ?? [];
  const isNative = ({ description }: Node): number =>
    Number(
      platformName(description?.platform.os ?? '', description?.platform.architecture) ===
        platformName(os, architecture),
    );
  const cpus = ({ description }: Node): number => description?.resources.nanoCpus ?? 0;
  const isWorker = ({ spec }: Node): number => Number(spec.role === 'worker');
  const [chosen] = allowed
    .filter((node) => obstacleOf(node) === undefined)
    .sort(
      (a, b) =>
        isNative(b) - isNative(a) || cpus(b) - cpus(a) || isWorker(b) - isWorker(a) || (a.id < b.id ? -1 : 1),
    );
  if (chosen === undefined) {
    const which =
      labelled.length > 0 ? `with the label ${BUILDER_LABEL}=true` : 'with the availability active';
    const [first] = allowed;
    throw nodeError(`no node ${which} can build${first === undefined ? '' : `: ${obstacleOf(first) ?? ''}`}`);
  }
  return chosen;
}

/** @throws SwarmError `failed_precondition`. */
export function assertCanBuild(node: Node): void {
  const obstacle = obstacleOf(node);
  if (obstacle !== undefined) {
    throw nodeError(obstacle);
  }
}

function obstacleOf(node: Node): string | undefined {
  return node.status.state === 'ready' ? undefined : `node ${nameOf(node)} is ${node.status.state}`;
}

function nodeError(reason: string): SwarmError {
  const message = `${reason}; choose another node`;
  return new SwarmError('failed_precondition', message, {
    fields: [{ path: 'node', code: 'cannot_build', message }],
  });
}
