import type { Logger } from 'pino';

import type { ReservedPortsOptions } from './ports/reserved-ports.ts';
import type { Naming } from './state/naming.ts';

export interface NetworkManagerOptions extends Pick<ReservedPortsOptions, 'nodePorts' | 'proxyRunDir'> {
  /** Directory for persistent state: `<data-root>/network`. */
  readonly stateDir: string;
  /** Directory that is cleared at boot. Namespace files are in `<run-dir>/netns`. */
  readonly runDir: string;
  readonly logger: Logger;
  /** DNS servers for containers that set none. If absent or empty, containers use those of the host. */
  readonly nameservers?: readonly string[];
  /** Addresses and subnets that count as a cloud's metadata service, besides the well-known ones. */
  readonly metadataAddresses?: readonly string[];
  readonly naming?: Naming;
  /** Without a port, this host cannot join encrypted networks. */
  readonly wireguard?: { readonly port: number; readonly adopt?: (pid: number) => void };
  /** Defaults to the running kernel's. Some features require a minimum release. */
  readonly kernelRelease?: string;
  /** Output of `nft --version`. Tests set it to get the rules for an older nft. */
  readonly nftVersion?: string;
}
