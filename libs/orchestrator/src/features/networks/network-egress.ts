import { DEFAULT_PROJECT, type Service } from '@skep/model';
import { networkPolicyOf } from '@skep/model/network-policy';
import type { ReadTx } from '@skep/store';

import { needsIngress } from '../../core/tasks/task-ports.ts';

/** Whether the ingress network is the only network of a service that is not internal. */
export function hasOnlyInternalNetworks({ spec }: Service, tx: ReadTx): boolean {
  const { networks = [] } = spec.task;
  return (
    networks.length > 0 &&
    networks.every(({ target }) => tx.get('network', target)?.spec.internal === true) &&
    needsIngress(spec)
  );
}

/** Whether a service has `allow-to: none`. */
export function hasNoDestinations({ spec }: Service): boolean {
  return networkPolicyOf(spec, DEFAULT_PROJECT).allowTo?.length === 0;
}
