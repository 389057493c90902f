import type {
  Attachment,
  Certificate,
  Cluster,
  Config,
  Network,
  Node,
  Secret,
  Service,
  Task,
} from '@skep/model';

import type { ChangeCache } from './change-cache.ts';
import type { PeerList } from './sent-peers.ts';

/** The part of the applied state from which assignments are computed. */
export interface AssignmentView {
  readonly tasks: { get(id: string): Task | undefined; onNode(nodeId: string): Iterable<Task> };
  /** Standalone containers. */
  readonly attachments: { get(id: string): Attachment | undefined; all(): Iterable<Attachment> };
  /** Ids of the tasks and attachments that have an address on a network. */
  readonly idsOnNetwork: (networkId: string) => Iterable<string>;
  readonly services: { get(id: string): Service | undefined };
  /** IDs of the services that are reachable on a network, or on every node for `EVERYWHERE`. See `reachOf`. */
  readonly servicesOn: (networkId: string) => Iterable<string>;
  readonly networks: { get(id: string): Network | undefined; all(): Iterable<Network> };
  readonly nodes: { get(id: string): Node | undefined };
  readonly peers: () => PeerList;
  readonly secrets: { get(id: string): Secret | undefined };
  readonly configs: { get(id: string): Config | undefined };
  readonly cluster: () => Cluster | undefined;
  readonly certificates: { get(id: string): Certificate | undefined; all(): Iterable<Certificate> };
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
    | 'certificate';
  readonly id: string;
  /** The networks on which a task or attachment had an address before the change. */
  readonly formerNetworkIds?: readonly string[];
}
