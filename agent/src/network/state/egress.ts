import type { WireNetwork } from '@skep/wire';

import type { ClusterTopology, LocalAttachment, LocalContainer } from './state.ts';

/** Returns the interface on the ingress network of a task whose other networks are all internal. It only accepts connections. */
export function inboundOnlyInterface(
  { egress, attachments }: LocalContainer,
  networkOf: (id: string) => WireNetwork | undefined,
): LocalAttachment | undefined {
  const ingress = attachments.find(({ networkId }) => networkOf(networkId)?.isIngress === true);
  const others = attachments.filter((attachment) => attachment !== ingress);
  const isInternal =
    others.length > 0 && others.every(({ networkId }) => networkOf(networkId)?.isInternal === true);
  return egress !== undefined && isInternal ? ingress : undefined;
}

/** Whether a task has `allow-to: none`, so that it has no use for the names of outside hosts. */
export function hasNoDestinations(
  { egress, serviceId }: Pick<LocalContainer, 'egress' | 'serviceId'>,
  cluster: Pick<ClusterTopology, 'isolation'> | undefined,
): boolean {
  const policy = egress && cluster?.isolation?.policies.find((each) => each.serviceId === serviceId);
  return policy?.allowTo?.length === 0;
}
