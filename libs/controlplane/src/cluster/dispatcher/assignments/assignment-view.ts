import type { ReadTx } from '@skep/store';

import type { ChangeCache } from './change-cache.ts';

/** The applied state and the indexes from which assignments are computed. */
export interface AssignmentView {
  readonly tx: ReadTx;
  /** Ids of the tasks and attachments that have an address on a network. */
  readonly idsOnNetwork: (networkId: string) => Iterable<string>;
  /** IDs of the services that are reachable on a network, or on every node for `EVERYWHERE`. See `reachOf`. */
  readonly servicesOn: (networkId: string) => Iterable<string>;
  /** IDs of the nodes with `hasEncryptedLinks`. */
  readonly encryptedNodeIds: ReadonlySet<string>;
  /** Changes already computed for other nodes. */
  readonly shared: ChangeCache;
}

/** Identifies a changed object. Its new value is read from the view. */
export interface ChangedObject {
  readonly kind:
    | 'task'
    | 'service'
    | 'network'
    | 'node'
    | 'secret'
    | 'config'
    | 'attachment'
    | 'cluster'
    | 'project'
    | 'certificate';
  readonly id: string;
  /** The networks on which a task or attachment had an address before the change. */
  readonly formerNetworkIds?: readonly string[];
}
