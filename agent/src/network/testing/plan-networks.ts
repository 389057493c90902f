import { isDeepEqual } from '@skep/kernel';

import type { KernelState } from '../kernel/kernel-object.ts';
import { reconcile } from '../kernel/reconcile.ts';
import type { NftModel, NftSet } from '../nft/render-nft.ts';
import type { NetworkPlan } from '../plan/plan.ts';
import { NetworkPlanner } from '../plan/planner.ts';
import type { PlanInput } from '../state/plan-input.ts';
import { ServiceDirectory } from '../state/service-directory.ts';
import { completeUpdate, type ClusterNetworkState } from '../state/state.ts';

/** An input with lists of services and endpoints. */
export interface CompleteInput extends Omit<PlanInput, 'cluster' | 'directory'> {
  readonly cluster?: ClusterNetworkState;
}

/** Returns a function that passes complete inputs to one planner. Like a host, it keeps the objects that have not changed. */
export function plannerOfInputs(): (input: CompleteInput) => NetworkPlan {
  const [planner, directory] = [new NetworkPlanner(), new ServiceDirectory()];
  let last: { readonly facts: unknown; readonly input: PlanInput } | undefined;
  return ({ cluster, ...rest }) => {
    const update = cluster && completeUpdate(cluster);
    directory.apply(update ?? { isComplete: true, services: new Map(), endpoints: new Map() });
    const { heldPorts, nodeIndexes } = rest.host;
    const facts = [rest, [...heldPorts], [...nodeIndexes], update?.topology, directory.publishing];
    if (last === undefined || !isDeepEqual(facts, last.facts)) {
      last = { facts, input: { ...rest, directory, ...(update && { cluster: update.topology }) } };
    }
    return planner.plan(last.input);
  };
}

/** Plans an input from scratch. */
export function planNetworks(
  input: CompleteInput,
): Omit<NetworkPlan, 'kernel'> & { readonly kernel: KernelState } {
  const plan = plannerOfInputs()(input);
  return { ...plan, kernel: plan.kernel.values };
}

/** Lists the objects of a plan in the order in which they are created, one per line. */
export function describeObjects(kernel: KernelState): string[] {
  const veths = [...kernel].filter(([, object]) => object.kind === 'link' && object.type === 'veth');
  const { additions } = reconcile(kernel, new Map(veths));
  return [...veths.map(([, object]) => object), ...additions.map(({ object }) => object)].map(
    ({ kind, ...fields }) =>
      `${kind} ${JSON.stringify(fields).replaceAll('"', '').slice(1, -1).replaceAll(',', ' ')}`,
  );
}

/** Returns a plan as text that does not depend on the order of entries, nor on which backend has which index. */
export function comparablePlan({
  kernel,
  flows,
  nft,
  nft6,
  policy,
  bridgeFilter,
  udpPorts,
  ...rest
}: NetworkPlan): string {
  const linesOf = (entries: Iterable<unknown>): string[] =>
    [...entries].map((each) => JSON.stringify(each)).sort();
  const setLines = ([name, { elements }]: [string, NftSet]): string[] => {
    const unnumbered = [...elements].flatMap(([key, value]) => [key, [key.replace(/ \. \d+$/, ''), value]]);
    return [name, ...linesOf(name.endsWith('_targets') ? unnumbered : elements)];
  };
  const tableLines = (table: NftModel | undefined): string[] =>
    table === undefined ? ['no table'] : [...linesOf(table.chains), ...[...table.sets].flatMap(setLines)];
  return [
    ...[kernel.values, flows.values, udpPorts.bindings, udpPorts.subnets, [rest]].flatMap(linesOf),
    ...[nft, nft6, policy, bridgeFilter].flatMap(tableLines),
  ].join('\n');
}
