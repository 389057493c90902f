import { z } from 'zod';

import { Labels, objectMetaShape } from '../base/meta.ts';
import { ObjectName } from '../base/name.ts';
import { parseSidecarNetwork } from '../services/sidecar.ts';

/** Docker's driver option with the VXLAN network identifier (VNI) of an overlay network. */
export const VXLAN_OPTION = 'com.docker.network.driver.overlay.vxlanid_list';

export const IpamConfig = z.strictObject({
  subnet: z.string().optional(),
  range: z.string().optional(),
  gateway: z.string().optional(),
  /** Reserved addresses that are never allocated, by name. */
  auxAddresses: z.record(z.string(), z.string()).optional(),
});
export type IpamConfig = z.infer<typeof IpamConfig>;

export const NetworkSpec = z.strictObject({
  name: ObjectName,
  labels: Labels.optional(),
  driver: z.enum(['overlay', 'bridge', 'host', 'null']).optional(),
  driverOpts: z.record(z.string(), z.string()).optional(),
  internal: z.boolean().optional(),
  attachable: z.boolean().optional(),
  /** Marks the routing mesh network. There is at most one. */
  ingress: z.boolean().optional(),
  ipv6: z.boolean().optional(),
  ipam: z
    .strictObject({
      driver: z.string().optional(),
      configs: z.array(IpamConfig).max(8).optional(),
      options: z.record(z.string(), z.string()).optional(),
    })
    .optional(),
});
export type NetworkSpec = z.infer<typeof NetworkSpec>;

/** A cluster-wide network. VNI and subnets are set by the allocator. */
export const Network = z.strictObject({
  ...objectMetaShape,
  spec: NetworkSpec,
  vni: z.int().min(1).max(0xff_ff_ff).optional(),
  ipam: z
    .array(z.strictObject({ subnet: z.string(), gateway: z.string(), range: z.string().optional() }))
    .optional(),
  pendingDelete: z.boolean().optional(),
});
export type Network = z.infer<typeof Network>;

/** Whether `target` is one of the networks that exist on every host. */
export function isPredefinedNetwork(target: string): boolean {
  return target === 'host' || target === 'bridge' || target === 'none';
}

/** Whether an attachment's target needs no network object: a predefined network, or that of another service. */
export const isNetworkMode = (target: string): boolean =>
  isPredefinedNetwork(target) || parseSidecarNetwork(target) !== undefined;
