import type { TaskSpec } from './service.ts';

const PREFIX = 'service:';

/**
 * Returns the network with which a sidecar joins the network namespace of a service, its target. It is stored like `host`
 * and `none`, because clients that do not know sidecars would drop a custom field, and so bypass the target.
 */
export const sidecarNetwork = (targetName: string): string => `${PREFIX}${targetName}`;

/** Returns the name in `service:NAME`, or undefined for any other network. */
export const parseSidecarNetwork = (network: string | undefined): string | undefined =>
  network?.startsWith(PREFIX) === true ? network.slice(PREFIX.length) : undefined;

/** Returns the name of a sidecar's target, or undefined if the spec is not that of a sidecar. */
export const sidecarTargetOf = ({ networks }: Pick<TaskSpec, 'networks'>): string | undefined =>
  parseSidecarNetwork(networks?.find(({ target }) => target.startsWith(PREFIX))?.target);

export const isSidecar = ({ task }: { readonly task: TaskSpec }): boolean =>
  sidecarTargetOf(task) !== undefined;
