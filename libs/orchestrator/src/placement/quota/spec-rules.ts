import {
  LOCAL_IMAGES,
  claimedDomainsOf,
  coversPort,
  imageRepositoryOf,
  imagesOf,
  parsePortRange,
  pinnedDigestOf,
  registryName,
  type Node,
  type PortConfig,
  type ProjectQuota,
  type QuotaViolation,
  type ServiceSpec,
} from '@skep/model';
import { routesOf } from '@skep/model/route-labels';

import { hasOnlyForeignNodes } from './project-nodes.ts';

/** What the leader knows about an image, from outside the store. */
export interface ImageFacts {
  /** It was built in the cluster or uploaded to it. */
  readonly isLocal?: boolean | undefined;
  /** The public key that verified the signature of its digest. */
  readonly signedBy?: string | undefined;
  /** Why no signature was verified. */
  readonly signatureError?: string | undefined;
}

export interface RuleContext {
  readonly project: string;
  readonly quota: ProjectQuota;
  readonly nodes: readonly Node[];
  readonly imageFacts: (image: string) => ImageFacts | undefined;
}

export interface SpecViolation extends QuotaViolation {
  /** The offending value. With the rule, it identifies the violation across revisions. */
  readonly value: string;
}

type Finding = Omit<SpecViolation, 'service'>;

const allowedList = (items: readonly string[]): string => (items.length === 0 ? 'none' : items.join(', '));

const LIMITS = [
  ['nanoCpus', 'CPU', 'deploy.resources.limits.cpus or --limit-cpu'],
  ['memoryBytes', 'memory', 'deploy.resources.limits.memory or --limit-memory'],
] as const;

function missingLimits({ task }: ServiceSpec, { project, quota }: RuleContext): Finding[] {
  return LIMITS.filter(
    ([rule]) => quota[rule] !== undefined && (task.resources?.limits?.[rule] ?? 0) === 0,
  ).map(([rule, title, option]) => ({
    rule,
    value: '',
    path: `task.resources.limits.${rule}`,
    message: `has no ${title} limit, which the quota of project ${project} requires; set ${option}`,
  }));
}

function foreignPorts({ endpoint }: ServiceSpec, { project, quota: { portRanges } }: RuleContext): Finding[] {
  if (portRanges === undefined) {
    return [];
  }
  const ranges = portRanges.flatMap((text) => parsePortRange(text) ?? []);
  const isAllowed = ({ protocol, publishedPort = 0 }: PortConfig): boolean =>
    ranges.some((range) => coversPort(range, protocol, publishedPort));
  return (endpoint?.ports ?? []).flatMap((port, index) => {
    const { protocol, publishedPort = 0, targetPort } = port;
    const value = `${publishedPort === 0 ? `*:${String(targetPort)}` : String(publishedPort)}/${protocol}`;
    const what = publishedPort === 0 ? `its port ${value.slice(2)} on a random port` : `port ${value}`;
    const message = `publishes ${what}, which project ${project} may not use; allowed ports: ${allowedList(portRanges)}`;
    return isAllowed(port)
      ? []
      : { rule: 'portRanges', value, path: `endpoint.ports[${String(index)}]`, message };
  });
}

function foreignDomains(spec: ServiceSpec, { project, quota: { domainSuffixes } }: RuleContext): Finding[] {
  if (domainSuffixes === undefined) {
    return [];
  }
  const hosts = new Set(routesOf(spec).flatMap((route) => claimedDomainsOf(route).map(({ host }) => host)));
  return [...hosts]
    .filter((host) => !domainSuffixes.some((suffix) => host === suffix || host.endsWith(`.${suffix}`)))
    .map((value) => ({
      rule: 'domainSuffixes',
      value,
      path: 'labels',
      message: `has the domain ${value}, which project ${project} may not use; allowed suffixes: ${allowedList(domainSuffixes)}`,
    }));
}

function foreignNodes(spec: ServiceSpec, { project, quota, nodes }: RuleContext): Finding[] {
  const { constraints = [] } = spec.task.placement ?? {};
  if (
    quota.nodeConstraints === undefined ||
    constraints.length === 0 ||
    !hasOnlyForeignNodes(quota, spec, nodes)
  ) {
    return [];
  }
  const message = `has placement constraints that match no node of project ${project}; its nodes are those with ${quota.nodeConstraints.join(', ')}`;
  return [{ rule: 'nodeConstraints', value: '', path: 'task.placement.constraints', message }];
}

/** Whether the registry and the repository of an image are on an allowlist. A prefix matches complete path components. */
export function isFromRegistries(image: string, registries: readonly string[]): boolean {
  const { registry, repository } = imageRepositoryOf(image);
  return registries.some((entry) => {
    const [host = '', ...path] = entry.split('/');
    const prefix = path.map((component) => `${component}/`).join('');
    return registryName(host) === registry && `${repository}/`.startsWith(prefix);
  });
}

function imageProblem(image: string, context: RuleContext): Pick<Finding, 'rule' | 'message'> | undefined {
  const { project, quota } = context;
  const { registries, signingKeys } = quota;
  const { isLocal = false, signedBy = '', signatureError } = context.imageFacts(image) ?? {};
  if (isLocal && registries?.includes(LOCAL_IMAGES) === true) {
    return undefined;
  }
  if (registries !== undefined && (isLocal || !isFromRegistries(image, registries))) {
    const what = isLocal ? `the local image ${image}, which` : `the image ${image}, whose registry`;
    const message = `uses ${what} project ${project} may not use; allowed registries: ${allowedList(registries)}`;
    return { rule: 'registries', message };
  }
  const isPinned = pinnedDigestOf(image) !== undefined;
  if (signingKeys === undefined || (isPinned && signingKeys.includes(signedBy))) {
    return undefined;
  }
  const cause =
    signatureError ?? (isPinned ? 'its signature was not verified; try again' : 'specify it by digest');
  return {
    rule: 'signingKeys',
    message: `uses the image ${image}, but project ${project} requires signed images: ${cause}`,
  };
}

function foreignImages({ task }: ServiceSpec, context: RuleContext): Finding[] {
  return imagesOf(task.container).flatMap((value) => {
    const problem = imageProblem(value, context);
    return problem === undefined ? [] : { ...problem, value, path: 'task.container.image' };
  });
}

/** Returns the violations of the rules that apply to each service separately. */
export function specViolations(spec: ServiceSpec, context: RuleContext): SpecViolation[] {
  return [missingLimits, foreignPorts, foreignDomains, foreignNodes, foreignImages]
    .flatMap((rule) => rule(spec, context))
    .map((finding) => ({ ...finding, service: spec.name, message: `${spec.name} ${finding.message}` }));
}
