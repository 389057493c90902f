import type { Labels } from '../base/meta.ts';
import { shortName } from '../base/project-names.ts';
import { STACK_LABEL } from '../base/stack-label.ts';
import { readSetting } from '../settings/labels.ts';
import type { DestinationRule, PolicyPorts, SourceRule } from '../settings/network-types.ts';

export const POLICY_LABELS = {
  allowFrom: 'skep.network.allow-from',
  allowTo: 'skep.network.allow-to',
  allowProjects: 'skep.network.allow-projects',
  nodePorts: 'skep.network.node-ports',
} as const;

/** The network policy of a service. An absent list leaves the default, and an empty one allows nothing. */
export interface NetworkPolicy {
  /** Every rule has a project, and names services without its prefix. */
  readonly allowFrom?: (SourceRule & { readonly project: string })[];
  readonly allowTo?: DestinationRule[];
  readonly allowProjects?: string[];
  readonly nodePorts?: PolicyPorts[];
}

interface Labelled {
  readonly labels?: Labels | undefined;
}

const ALL_LABELS = Object.values(POLICY_LABELS);

export const hasNetworkPolicy = ({ labels }: Labelled): boolean =>
  labels !== undefined && ALL_LABELS.some((label) => labels[label] !== undefined);

/** Returns the policy of a service of `project`. An invalid label allows nothing. */
export function networkPolicyOf({ labels }: Labelled, project: string): NetworkPolicy {
  const from = readSetting(labels, POLICY_LABELS.allowFrom);
  const to = readSetting(labels, POLICY_LABELS.allowTo);
  const projects = readSetting(labels, POLICY_LABELS.allowProjects);
  const ports = readSetting(labels, POLICY_LABELS.nodePorts);
  const stack = labels?.[STACK_LABEL];
  const allowFrom = (from.ok ? from.value : [])?.flatMap((rule) => {
    const owner = rule.project ?? project;
    const service = shortName(owner, rule.service);
    // As in DNS, a service of the same stack needs no stack prefix.
    const isRelative = stack !== undefined && rule.project === undefined && service !== '*';
    const names = isRelative ? [service, `${shortName(project, stack).toLowerCase()}_${service}`] : [service];
    return names.map((name) => ({ ...rule, project: owner, service: name }));
  });
  const allowTo = to.ok ? to.value : [];
  return {
    ...(allowFrom && { allowFrom }),
    ...(allowTo && { allowTo }),
    ...(projects.ok && projects.value && { allowProjects: projects.value }),
    ...(ports.ok && ports.value && { nodePorts: ports.value }),
  };
}

/** Whether the tasks of the project `caller` may use the published ports and domains of a service of `owner`. */
export function allowsProject(
  owner: string,
  allowed: readonly string[] | undefined,
  caller: string,
): boolean {
  return caller === owner || (allowed?.some((name) => name === '*' || name === caller) ?? false);
}
