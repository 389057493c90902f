import type { DockerPayload } from '@skep/docker-api';
import { overlapsPrefix, parsePrefix } from '@skep/kernel';
import { STACK_LABEL, type Labels, type NetworkSpec, type ServiceSpec } from '@skep/model';
import { isEncryptedNetwork } from '@skep/model/network-encryption';

import type { SourceState } from '../docker/objects.ts';
import { blocker, difference, risk, type Finding, type Risk } from './findings.ts';
import { ORIGIN_LABEL } from './markers.ts';
import type { TargetState } from './target.ts';
import { networkNamesOf } from './workloads.ts';

export const OBJECT_KINDS = ['networks', 'secrets', 'configs'] as const;
export type ObjectKind = (typeof OBJECT_KINDS)[number];

/** The networks, secrets and configs that Skep lacks. */
export interface ObjectPlan {
  readonly networks: readonly NetworkSpec[];
  readonly secrets: readonly DockerPayload[];
  readonly configs: readonly DockerPayload[];
}

export const NO_OBJECTS: ObjectPlan = { networks: [], secrets: [], configs: [] };

export interface ObjectContext {
  readonly source: SourceState;
  readonly target: TargetState;
  readonly allowed: readonly Risk[];
  /** Whether an object with a stack's label is used by a job or outside that stack, which must then not own it. */
  readonly isShared: (kind: ObjectKind, name: string, stack: string | undefined) => boolean;
}

export function namesUsedBy(spec: ServiceSpec, kind: ObjectKind): string[] {
  const { secrets = [], configs = [] } = spec.task.container;
  return {
    networks: networkNamesOf(spec),
    secrets: secrets.map(({ secretName }) => secretName),
    configs: configs.map(({ configName }) => configName),
  }[kind];
}

export function planObjects(
  wanted: ObjectPlan,
  context: ObjectContext,
): { readonly objects: ObjectPlan; readonly findings: readonly Finding[] } {
  const findings: Finding[] = [];
  const labelsOf = (kind: ObjectKind, name: string, labels: Labels = {}): Labels => {
    const { [STACK_LABEL]: stack, ...others } = labels;
    return context.isShared(kind, name, stack) ? others : labels;
  };
  const payloads = (kind: 'secrets' | 'configs'): DockerPayload[] =>
    wanted[kind].flatMap((payload) => {
      const { Name = '', Labels } = payload.Spec;
      const existing = context.target[kind].find(({ spec }) => spec.name === Name);
      findings.push(...checkPayload(kind, payload, existing?.spec, context.allowed));
      const labels = { ...labelsOf(kind, Name, Labels), [ORIGIN_LABEL]: payload.ID };
      return existing === undefined ? [{ ...payload, Spec: { ...payload.Spec, Labels: labels } }] : [];
    });
  const networks = wanted.networks.flatMap((spec) => {
    const { network, findings: found } = planNetwork(spec, context);
    findings.push(...found);
    return network === undefined
      ? []
      : [{ ...network, labels: labelsOf('networks', spec.name, spec.labels) }];
  });
  return { objects: { networks, secrets: payloads('secrets'), configs: payloads('configs') }, findings };
}

function checkPayload(
  kind: 'secrets' | 'configs',
  { ID, Spec: { Name = '', Driver, Templating } }: DockerPayload,
  existing: { readonly labels?: Labels | undefined } | undefined,
  allowed: readonly Risk[],
): Finding[] {
  const subject = `${kind.slice(0, -1)} ${Name}`;
  // A task gets the rendered or fetched value, which is not what the secret stores.
  if (kind === 'secrets' && (Driver?.Name || Templating?.Name)) {
    const reason = Driver?.Name ? `comes from the driver ${Driver.Name}` : 'is a template';
    return existing === undefined
      ? [
          blocker(
            `${subject} ${reason}, so it cannot be read from Docker; create it with "swarm secret create"`,
          ),
        ]
      : [];
  }
  return existing === undefined || existing.labels?.[ORIGIN_LABEL] === ID
    ? []
    : [
        risk(
          'existing-objects',
          `Skep already has a ${subject}, whose value is used instead of Docker's`,
          'remove it',
          allowed,
        ),
      ];
}

function planNetwork(
  spec: NetworkSpec,
  { target, allowed }: ObjectContext,
): { readonly network?: NetworkSpec; readonly findings: readonly Finding[] } {
  const existing = target.networks.find((network) => network.spec.name === spec.name)?.spec;
  if (existing !== undefined) {
    const lacks = [
      ...(isEncryptedNetwork(spec.driverOpts) && !isEncryptedNetwork(existing.driverOpts)
        ? ['encrypted']
        : []),
      ...(spec.internal === true && existing.internal !== true ? ['internal'] : []),
    ];
    const problem = `Skep already has a network ${spec.name}, which is not ${lacks.join(' or ')}`;
    return { findings: lacks.length === 0 ? [] : [risk('existing-objects', problem, 'remove it', allowed)] };
  }
  const taken = target.networks.flatMap(({ ipam = [] }) =>
    ipam.flatMap(({ subnet }) => parsePrefix(subnet) ?? []),
  );
  const overlapping = spec.ipam?.configs?.find(({ subnet = '' }) => {
    const prefix = parsePrefix(subnet);
    return prefix !== undefined && taken.some((other) => overlapsPrefix(prefix, other));
  });
  const { ipam: _ipam, ...withoutSubnet } = spec;
  return overlapping === undefined
    ? { network: spec, findings: [] }
    : {
        network: withoutSubnet,
        findings: [
          difference(
            `network ${spec.name} gets a new subnet, because Skep already uses ${overlapping.subnet ?? ''}`,
          ),
        ],
      };
}
