import type { ProxySettings } from '@skep/oci';
import type { Logger } from 'pino';

import type { EngineApi } from '../engine/api/engine-api.ts';
import type { NetworkApi, NetworkDetails } from '../network/network-api.ts';
import type { NodeControl } from '../supervise/node-control.ts';
import type { SwarmApi } from './swarm-api.ts';

/** What the product says of itself in `/version` and `/info`. */
export interface ProductVersions {
  /** Version of this build, `0.3.0`. */
  readonly product: string;
  readonly gitCommit?: string;
  /** RFC 3339. */
  readonly buildTime?: string;
}

/** Everything the routes work with. */
export interface DockerApiContext {
  readonly engine: EngineApi;
  readonly networks: NetworkApi;
  /** Asks the managers for a network that this host is not on; they tell of those that containers can join. */
  readonly findClusterNetwork?: (reference: string) => Promise<NetworkDetails | undefined>;
  readonly swarm: SwarmApi;
  readonly node: NodeControl;
  readonly log: Logger;
  /** Stores the records of `docker buildx history`. */
  readonly buildHistoryDirectory: string;
  readonly versions: ProductVersions;
  /** Labels that the administrator gave this host's engine. */
  readonly labels: Readonly<Record<string, string>>;
  /** Those on the way to registries. */
  readonly proxies: ProxySettings;
}
