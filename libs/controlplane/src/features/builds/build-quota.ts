import { SwarmError, defined, formatDurationMs } from '@skep/kernel';
import { BUILD_TIMEOUT_MS, LOCAL_IMAGES, type Node, type ProjectQuota } from '@skep/model';
import { QUOTA_REASON, isProjectNode } from '@skep/orchestrator/admin/projects/quota';
import type { BuildRestrictions } from '@skep/wire';

import { chooseBuildNode, isBuilder } from './build-node.ts';

interface BuildToAdmit {
  readonly project: string;
  readonly quota: ProjectQuota | undefined;
  readonly nodes: readonly Node[];
  /** The node that the request names. */
  readonly node: Node | undefined;
  readonly platform: string | undefined;
  readonly timeoutMs: number | undefined;
}

interface AdmittedBuild {
  readonly node: Node;
  readonly timeoutMs: number;
  /** What the node must enforce. */
  readonly limits: BuildRestrictions['limits'];
}

const rejection = (message: string): SwarmError =>
  new SwarmError('failed_precondition', message, { details: { reason: QUOTA_REASON } });

function assertMayBuild(project: string, quota: ProjectQuota): void {
  if (quota.builds?.concurrent === 0) {
    throw rejection(
      `the quota of project ${project} allows no builds or image uploads; use an image from a registry`,
    );
  }
  if (
    (quota.registries ?? quota.signingKeys) !== undefined &&
    quota.registries?.includes(LOCAL_IMAGES) !== true
  ) {
    throw rejection(
      `project ${project} may run only images from registries, so it cannot build or upload one; ask an administrator to add "${LOCAL_IMAGES}" to its allowed registries`,
    );
  }
}

/**
 * Applies the quota of a project to a build or image upload. A project builds on its own nodes and on dedicated builders.
 * @throws SwarmError `failed_precondition`.
 */
export function admitBuild({ project, quota = {}, nodes, ...request }: BuildToAdmit): AdmittedBuild {
  const { timeoutMs: timeoutMsMax, ...limits } = quota.builds ?? {};
  const { timeoutMs = Math.min(BUILD_TIMEOUT_MS, timeoutMsMax ?? Infinity) } = request;
  assertMayBuild(project, quota);
  if (timeoutMsMax !== undefined && timeoutMs > timeoutMsMax) {
    throw rejection(
      `the timeout ${formatDurationMs(timeoutMs)} exceeds the limit of project ${project}; set at most ${formatDurationMs(timeoutMsMax)}`,
    );
  }
  const allowed = nodes.filter((node) => isBuilder(node) || isProjectNode(quota, node));
  if (
    allowed.length < nodes.length &&
    (request.node ? !allowed.includes(request.node) : allowed.length === 0)
  ) {
    throw rejection(
      `project ${project} may build only on dedicated builders and on nodes with ${quota.nodeConstraints?.join(', ') ?? ''}; select such a node`,
    );
  }
  const node = request.node ?? chooseBuildNode(allowed, request.platform);
  if (Object.keys(limits).length === 0) {
    return { node, timeoutMs, limits: undefined };
  }
  return { node, timeoutMs, limits: defined({ project, ...limits }) };
}
