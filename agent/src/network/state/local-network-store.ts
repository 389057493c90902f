import { overlapsPrefix, requirePrefix } from '@skep/kernel';
import type { Logger } from 'pino';
import { z } from 'zod';

import { StateFile } from './state-file.ts';
import { MACVLAN_MODES, freeGroupIndex, poolsOf, type LocalNetwork, type PredefinedIds } from './state.ts';

const Strings = z.record(z.string(), z.string());
const Pool = z.object({
  subnet: z.string(),
  gateway: z.string(),
  range: z.string().exactOptional(),
  auxiliary: Strings.exactOptional(),
});
const PartialPool = Pool.extend({ subnet: z.string().exactOptional(), gateway: z.string().exactOptional() });

/** The fields that `networks.json` stores. */
const BaseRecord = Pool.extend({
  id: z.string(),
  name: z.string(),
  bridgeName: z.string(),
  groupIndex: z.int().nonnegative(),
  ipv6: Pool.exactOptional(),
  isInternal: z.boolean(),
  isMasqueraded: z.boolean(),
  isDefault: z.boolean(),
  mtu: z.int().exactOptional(),
  createdAtMs: z.int(),
  labels: Strings,
  options: Strings,
  isAttachable: z.boolean(),
});

const ExtendedRecord = BaseRecord.extend({
  ...PartialPool.shape,
  isIsolated: z.boolean().exactOptional(),
  macvlan: z
    .object({
      mode: z.enum(MACVLAN_MODES),
      parent: z.string().exactOptional(),
      macAddress: z.string().exactOptional(),
    })
    .exactOptional(),
  extraPools: z.array(Pool).readonly().exactOptional(),
  requestedPools: z.array(PartialPool).readonly().exactOptional(),
  ipamOptions: Strings.exactOptional(),
  configOnly: z.object({ isIpv4: z.boolean(), isIpv6: z.boolean() }).exactOptional(),
  configFrom: z.string().exactOptional(),
});

const BaseFile = z.strictObject({
  v: z.literal(1),
  networks: z.array(BaseRecord),
  hostId: z.string(),
  noneId: z.string(),
  createdAtMs: z.int(),
});
const ExtendedFile = z.strictObject({ v: z.literal(1), networks: z.array(ExtendedRecord) });

interface StoredNetworks {
  readonly predefined: PredefinedIds;
  readonly networks: readonly LocalNetwork[];
}

/**
 * Stores local networks in two files. `networks.json` lists the plain bridge networks. `networks-extended.json` has the
 * full record of each network with other fields. The files are not replaced together, so `networks.json` wins a conflict.
 */
export class LocalNetworkStore {
  readonly #base: StateFile<z.infer<typeof BaseFile>>;
  readonly #extended: StateFile<z.infer<typeof ExtendedFile>>;
  readonly #logger: Logger;
  #hasExtendedFile = false;

  constructor(directory: string, logger: Logger) {
    this.#base = new StateFile(directory, 'networks.json', BaseFile);
    this.#extended = new StateFile(directory, 'networks-extended.json', ExtendedFile);
    this.#logger = logger;
  }

  /** @throws SwarmError `data_loss` if a file is damaged. */
  read(): StoredNetworks | undefined {
    const base = this.#base.read();
    const extended = this.#extended.read()?.networks ?? [];
    this.#hasExtendedFile = extended.length > 0;
    if (base === undefined) {
      return undefined;
    }
    const networks: LocalNetwork[] = base.networks.map(
      (network) => extended.find(({ id }) => id === network.id) ?? network,
    );
    for (const network of extended.filter((one) => !isPlainBridge(one))) {
      const rival = base.networks.find((other) => conflicts(network, other));
      if (rival === undefined) {
        const isTaken = networks.some(({ groupIndex }) => groupIndex === network.groupIndex);
        networks.push(
          isTaken ? { ...network, groupIndex: freeGroupIndex([...networks, ...extended]) } : network,
        );
      } else {
        this.#logger.warn(
          { network, replacedBy: rival.name },
          'dropped a network whose name or subnet belongs to another network',
        );
      }
    }
    return {
      predefined: { hostId: base.hostId, noneId: base.noneId, createdAtMs: base.createdAtMs },
      networks,
    };
  }

  /** On a full disk the files are written later, unless `mustSucceed` is set. */
  write({ predefined, networks }: StoredNetworks, mustSucceed: boolean): void {
    const options = { isDurable: true, mustSucceed };
    const extended = networks.filter(
      (network) => !isPlainBridge(network) || Object.keys(network).some((key) => !(key in BaseRecord.shape)),
    );
    this.#hasExtendedFile ||= extended.length > 0;
    if (this.#hasExtendedFile) {
      this.#extended.write({ v: 1, networks: extended }, options);
    }
    const plain = networks.filter(isPlainBridge).map((network) => BaseRecord.parse(network));
    this.#base.write({ v: 1, ...predefined, networks: plain }, options);
  }
}

function isPlainBridge({ subnet, macvlan, isIsolated }: LocalNetwork): boolean {
  return subnet !== undefined && macvlan === undefined && isIsolated !== true;
}

function conflicts(a: LocalNetwork, b: LocalNetwork): boolean {
  return (
    a.name === b.name ||
    a.bridgeName === b.bridgeName ||
    poolsOf(a).some((one) =>
      poolsOf(b).some((other) => overlapsPrefix(requirePrefix(one.subnet), requirePrefix(other.subnet))),
    )
  );
}
