import { SwarmError } from '@skep/kernel';
import { isSidecar, isTerminalState, supports, type ServiceSpec } from '@skep/model';
import { ALLOW_METADATA_LABEL } from '@skep/model/cloud-metadata';
import { POLICY_LABELS, hasNetworkPolicy } from '@skep/model/network-policy';
import type { ReadTx } from '@skep/store';

import { assertManagersSupport } from '../nodes/manager-level.ts';
import { nameOfNode } from '../nodes/node-name.ts';
import { invalidField } from './env.ts';

/**
 * Rejects a network policy that would not be enforced.
 * @throws SwarmError `invalid_argument`, or `failed_precondition` that names the nodes to upgrade.
 */
export function assertNetworkPolicy(spec: ServiceSpec, tx: ReadTx, stored: ServiceSpec | undefined): void {
  const label = [...Object.values(POLICY_LABELS), ALLOW_METADATA_LABEL].find(
    (each) => spec.labels?.[each] !== undefined,
  );
  if (label === undefined) {
    return;
  }
  if (isSidecar(spec)) {
    throw invalidField(
      `labels.${label}`,
      `label ${label} has no effect on a sidecar; set it on the service whose network the sidecar shares`,
    );
  }
  if (spec.task.networks?.some(({ target }) => target === 'host') === true) {
    throw invalidField(
      `labels.${label}`,
      `label ${label} has no effect on the host network; use an overlay network, or remove the label`,
    );
  }
  if (hasNetworkPolicy(spec) && !hasNetworkPolicy(stored ?? {})) {
    assertManagersSupport(tx, 'networkPolicies', 'network policies');
    assertNodesEnforce(tx, spec.name);
  }
}

/** A new policy replaces no task, so the scheduler cannot move the running ones. */
function assertNodesEnforce(tx: ReadTx, name: string): void {
  const nodes = tx
    .tasksByService(tx.byName('service', name)?.id ?? '')
    .filter(({ status }) => !isTerminalState(status.state))
    .flatMap(({ nodeId = '' }) => tx.get('node', nodeId) ?? [])
    .filter((node) => !supports(node, 'isolation'));
  const names = [...new Set(nodes.map(nameOfNode))].sort();
  if (names.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `service ${name} has tasks on nodes whose version of Skep cannot enforce a network policy: upgrade or drain ${names.join(', ')}, then try again`,
      { details: { nodes: names } },
    );
  }
}
