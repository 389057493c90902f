import type { ControlPlane } from '@skep/controlplane';
import type { Service } from '@skep/model';
import type { Kind, ReadTx } from '@skep/store';

import { withOverrides } from './swarm-plants.ts';

type State = Pick<ControlPlane, 'view' | 'update'>;

/** Returns state access that shows a controller altered services, for planted bugs. */
export function withDistortedServices(ports: State, distort: (service: Service) => Service): State {
  const distorted = <T extends ReadTx>(tx: T): T => {
    const list = (kind: Kind): unknown => (kind === 'service' ? tx.list(kind).map(distort) : tx.list(kind));
    const get = (kind: Kind, id: string): unknown => {
      const service = kind === 'service' ? tx.get(kind, id) : undefined;
      return service === undefined ? tx.get(kind, id) : distort(service);
    };
    return withOverrides(tx, { list, get } as Partial<T>);
  };
  return {
    view: (fn) => ports.view((tx) => fn(distorted(tx))),
    update: (context, fn) => ports.update(context, (tx) => fn(distorted(tx))),
  };
}
