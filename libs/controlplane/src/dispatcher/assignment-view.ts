import type { Attachment, Config, Network, Node, Secret, Service, Task } from '@skep/model';

import type { SharedChanges } from './shared-changes.ts';
import type { PeerList } from './told-peers.ts';

/** The part of the applied state that decides what nodes must know. */
export interface AssignmentView {
  readonly tasks: { get(id: string): Task | undefined; onNode(nodeId: string): Iterable<Task> };
  /** Containers that are no tasks. */
  readonly attachments: { get(id: string): Attachment | undefined; all(): Iterable<Attachment> };
  /** Ids of the tasks and attachments that have an address on a network. */
  readonly idsOnNetwork: (networkId: string) => Iterable<string>;
  readonly services: { get(id: string): Service | undefined };
  /** Ids of the services that can be reached on a network, or with `EVERYWHERE` on each node; see `reachOf`. */
  readonly servicesOn: (networkId: string) => Iterable<string>;
  readonly networks: { get(id: string): Network | undefined; all(): Iterable<Network> };
  readonly nodes: { get(id: string): Node | undefined };
  readonly peers: () => PeerList;
  readonly secrets: { get(id: string): Secret | undefined };
  readonly configs: { get(id: string): Config | undefined };
  /** What was made for other nodes already. */
  readonly shared: SharedChanges;
}

/** One changed object, by kind and id; what it changed to is read from the view. */
export interface ChangedObject {
  readonly kind: 'task' | 'service' | 'network' | 'node' | 'secret' | 'config' | 'attachment';
  readonly id: string;
  /** Networks a task or an attachment had an address on before the change, when it had. */
  readonly formerNetworkIds?: readonly string[];
}
