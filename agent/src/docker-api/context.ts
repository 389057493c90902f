import type { Logger } from 'pino';

import type { ProxySettings } from '@skep/io/proxy';
import type { RpcClient } from '@skep/wire';

import type { AuditSpool } from '../audit/audit-spool.ts';
import type { ContainerSummary } from '../engine/api/container-api.ts';
import type { EngineApi, EngineEvent } from '../engine/api/engine-api.ts';
import type { VolumeDetails } from '../engine/api/volume-api.ts';
import type { NetworkApi, NetworkDetails } from '../network/api/network-api.ts';
import type { NodeControl } from '../supervise/membership/node-control.ts';
import type { LocalManager, SwarmApi } from './swarm/swarm-api.ts';

/** Version information reported by `/version` and `/info`. */
export interface ProductVersions {
  /** For example `1.2.0`. */
  readonly product: string;
  readonly gitCommit?: string;
  /** RFC 3339. */
  readonly buildTime?: string;
}

/** The restrictions of a client with a certificate that depend on more than the route. */
export interface RemoteClient {
  /** Authorizes and audits a request that turns out to act on the host. @throws SwarmError `permission_denied`. */
  requireAdmin(request: string): Promise<void>;
  /** Returns a copy without the values that the client may not read. */
  maskContainer(summary: ContainerSummary): ContainerSummary;
  /** Returns an event as the client sees it, or undefined if it is about another project. */
  visibleEvent(event: EngineEvent): Promise<EngineEvent | undefined>;
  /** Returns a volume with the name that it has in the client's project. */
  shortVolume(volume: VolumeDetails): VolumeDetails;
}

/** Attributes the requests on the Unix socket to their Unix user. */
export interface SocketAudit {
  readonly spool: Pick<AuditSpool, 'record'>;
  readonly swarm: Pick<LocalManager, 'withCredentials'>;
}

/** Dependencies of the route handlers. */
export interface DockerApiContext {
  readonly engine: EngineApi;
  readonly networks: NetworkApi;
  /** Looks up an attachable cluster network that does not exist on this host yet. */
  readonly findClusterNetwork?: (reference: string) => Promise<NetworkDetails | undefined>;
  /** Returns the RPC client of this node, once it has connected to its cluster. */
  readonly managerClient?: () => Pick<RpcClient, 'call'> | undefined;
  readonly swarm: SwarmApi;
  /** Absent on the Unix socket, whose clients are root. */
  readonly remote?: RemoteClient;
  readonly audit?: SocketAudit;
  readonly node: NodeControl;
  readonly log: Logger;
  /** Stores the records of `docker buildx history`. */
  readonly buildHistoryDirectory: string;
  readonly versions: ProductVersions;
  /** Engine labels configured by the administrator. */
  readonly labels: Readonly<Record<string, string>>;
  /** Proxies used for registry traffic. */
  readonly proxies: ProxySettings;
}
