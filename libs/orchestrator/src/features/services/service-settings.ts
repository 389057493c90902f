import {
  AT_MOST_ONCE_LABEL,
  IMAGE_ACTION_LABEL,
  IMAGE_RANGE_LABEL,
  IMAGE_WATCH_LABEL,
  hasAtMostOnceLabel,
  isNetworkMode,
  taggedNameOf,
  unpublishedMeshPort,
  type ServiceSpec,
} from '@skep/model';
import { PEER_DISCOVERY_LABEL, hasPeerDiscovery } from '@skep/model/peer-discovery';
import { isRouteLabel, routesOf } from '@skep/model/route-labels';
import { isEnforced, labelProblems, settingValue } from '@skep/model/settings';
import { FAILOVER_LABEL, hasAutomaticFailover } from '@skep/model/task-lease';
import type { ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { LEASE_MANAGERS_MIN, managerCount } from '../../core/failover/leases.ts';
import { assertReplication } from '../../storage/replication/replication-rules.ts';
import { assertSleep, assertUpdateStrategy } from '../canary/strategy-rules.ts';
import { versionRangeProblem } from '../images/version-range.ts';
import { assertNetworkPolicy } from '../networks/network-policy.ts';
import { assertRouteLabels } from '../routes/service-routes.ts';
import { assertReadinessCheck } from './readiness-check.ts';
import { skepLabelsOf, type SpecRule } from './spec-rules.ts';

const LABEL_FIELDS = [
  ['service', 'labels', (spec: ServiceSpec) => spec.labels],
  ['container', 'task.container.labels', (spec: ServiceSpec) => spec.task.container.labels],
] as const;

/**
 * Validates each label against the registry. A value that an `accepted` spec has passes; see `assertRules`.
 * @throws SwarmError `invalid_argument`.
 */
export function assertSettings(spec: ServiceSpec, accepted: readonly ServiceSpec[]): void {
  for (const [target, path, labelsOf] of LABEL_FIELDS) {
    const isStored = (label: string): boolean =>
      accepted.some((other) => labelsOf(other)?.[label] === labelsOf(spec)?.[label]);
    // A service with valid routes may repeat their labels on its containers.
    const isRouted = (label: string): boolean => isRouteLabel(label) && routesOf(spec).length > 0;
    const isChecked = (label: string): boolean =>
      isEnforced(label, target) && !isStored(label) && !isRouted(label);
    const [problem] = labelProblems(labelsOf(spec), target, isChecked);
    if (problem !== undefined) {
      throw invalidField(`${path}.${problem.label}`, problem.message);
    }
  }
}

/** Returns the rules between a setting and the rest of the spec. */
export function settingRules(tx: ReadTx, stored: ServiceSpec | undefined): SpecRule[] {
  const rules = [
    assertMeshPorts,
    assertPeerDiscovery,
    assertReadinessCheck,

    assertAtMostOnce,
    assertAutomaticFailover,
    assertReplication,
    assertImageWatch,
    assertWatchOptions,
    assertRouteLabels,
    assertNetworkPolicy,
    assertUpdateStrategy,
    assertSleep,
  ];
  return rules.map((rule) => ({ input: skepLabelsOf, assert: (spec) => rule(spec, tx, stored) }));
}

function assertMeshPorts({ labels, endpoint }: ServiceSpec): void {
  const port = unpublishedMeshPort({ labels, ports: endpoint?.ports ?? [] });
  if (port !== undefined) {
    throw invalidField(
      `labels.skep.mesh.${port}`,
      `label skep.mesh.${port}: the service does not publish port ${port} through the routing mesh; remove the label`,
    );
  }
}

function assertPeerDiscovery(spec: ServiceSpec): void {
  if (!hasPeerDiscovery(spec)) {
    return;
  }
  if ((spec.task.networks ?? []).every(({ target }) => isNetworkMode(target))) {
    throw invalidField(
      'task.networks',
      `peer discovery needs an overlay network; attach the service to one, or remove the label ${PEER_DISCOVERY_LABEL}`,
    );
  }
}

function assertAtMostOnce(spec: ServiceSpec): void {
  if (hasAtMostOnceLabel(spec)) {
    assertOnePerSlot(spec, AT_MOST_ONCE_LABEL);
  }
}

function assertAutomaticFailover(spec: ServiceSpec, tx: ReadTx, stored: ServiceSpec | undefined): void {
  if (!hasAutomaticFailover(spec)) {
    return;
  }
  assertOnePerSlot(spec, FAILOVER_LABEL);
  // The loss of a manager must not block changes to a service that already has the label.
  if (hasAutomaticFailover(stored ?? {})) {
    return;
  }
  const count = managerCount(tx);
  if (count < LEASE_MANAGERS_MIN) {
    throw invalidField(
      `labels.${FAILOVER_LABEL}`,
      `automatic failover requires ${String(LEASE_MANAGERS_MIN)} managers, because its tasks stop when the quorum is lost, and the cluster has ${String(count)}; add managers with "swarm node promote", or remove the label ${FAILOVER_LABEL}`,
    );
  }
}

/** Rejects the settings that contradict a label which allows only one task per slot. */
function assertOnePerSlot(spec: ServiceSpec, label: string): void {
  if (spec.mode.type.startsWith('global')) {
    throw invalidField(
      'labels',
      `label ${label} has no effect in ${spec.mode.type} mode, where tasks never move to another node; remove the label`,
    );
  }
  for (const phase of ['update', 'rollback'] as const) {
    if (spec[phase]?.order === 'start-first') {
      throw invalidField(
        `${phase}.order`,
        `the ${phase} order start-first runs two tasks of a replica at once; use stop-first, or remove the label ${label}`,
      );
    }
  }
}

function assertImageWatch({ labels, task }: ServiceSpec, _tx: ReadTx, stored: ServiceSpec | undefined): void {
  const isChanged = labels?.[IMAGE_WATCH_LABEL] !== stored?.labels?.[IMAGE_WATCH_LABEL];
  if (!isChanged || settingValue(labels, IMAGE_WATCH_LABEL) === undefined) {
    return;
  }
  if (taggedNameOf(task.container.image) === undefined) {
    throw invalidField('task.container.image', noTagMessage(task.container.image));
  }
}

function assertWatchOptions(
  { labels, task }: ServiceSpec,
  _tx: ReadTx,
  stored: ServiceSpec | undefined,
): void {
  const changed = [IMAGE_RANGE_LABEL, IMAGE_ACTION_LABEL].find(
    (label) => labels?.[label] !== undefined && labels[label] !== stored?.labels?.[label],
  );
  if (changed === undefined) {
    return;
  }
  if (labels?.[IMAGE_WATCH_LABEL] === undefined) {
    throw invalidField(
      `labels.${changed}`,
      `label ${changed} has no effect without the image watch; also set ${IMAGE_WATCH_LABEL} to an interval such as 1h`,
    );
  }
  const range = settingValue(labels, IMAGE_RANGE_LABEL);
  const problem = range === undefined ? undefined : versionRangeProblem(task.container.image, range);
  if (problem !== undefined) {
    throw invalidField(`labels.${IMAGE_RANGE_LABEL}`, problem);
  }
}

export function noTagMessage(image: string): string {
  return `the image ${image} has a digest but no tag to watch; add a tag, or remove the label ${IMAGE_WATCH_LABEL}`;
}
