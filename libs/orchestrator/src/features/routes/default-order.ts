import type { Service } from '@skep/model';
import { hasExclusiveResource } from '@skep/model/update-order';
import type { ReadTx, WriteTx } from '@skep/store';

import { servedRoutesOf } from './served-routes.ts';

/** Returns `Service.prefersStartFirst`. It is stored, so that every reader of a service finds the same order. */
export function prefersStartFirst(
  tx: ReadTx,
  service: Pick<Service, 'spec' | 'lastGood' | 'handover'>,
): true | undefined {
  return (
    (tx.cluster()?.startFirst === true &&
      !service.spec.mode.type.endsWith('job') &&
      servedRoutesOf(service).length > 0 &&
      !tx
        .sidecarsOf(service.spec.name)
        .some(({ spec }) => hasExclusiveResource(spec) || spec.update?.order === 'stop-first')) ||
    undefined
  );
}

/** Updates `Service.prefersStartFirst` after a change of the cluster's setting or a rollback, and returns the service. */
export function syncDefaultOrder(tx: WriteTx, service: Service): Service {
  const preference = prefersStartFirst(tx, service);
  return preference === service.prefersStartFirst || service.pendingDelete === true
    ? service
    : tx.patch('service', service.id, { prefersStartFirst: preference });
}
