import { dualStackOf, type DualStack } from '@skep/model';
import type { WireNetwork } from '@skep/wire';

import type { ActiveOverlay } from './active-overlays.ts';
import type { PlanInput } from './plan-input.ts';
import type { LocalAttachment } from './state.ts';

/** Returns the subnets of an overlay network, of both families. */
export function overlayPools({ subnets, ipv6 }: WireNetwork): WireNetwork['subnets'] {
  return ipv6 === undefined ? subnets : [...subnets, ipv6];
}

/** Returns the address mapping of each dual-stack network, by ID. */
export function dualStacksOf(networks: readonly WireNetwork[]): ReadonlyMap<string, DualStack> {
  return new Map(
    networks.flatMap((network) => {
      const mapping = dualStackOf(overlayPools(network));
      return mapping === undefined ? [] : [[network.id, mapping] as const];
    }),
  );
}

/** Dual-stack networks with IPv6 in every address field, so that the planners for IPv4 also plan IPv6. */
export interface Ipv6View {
  readonly input: PlanInput;
  readonly overlays: readonly ActiveOverlay[];
}

/** Returns the IPv6 view of those overlays that are dual-stack. */
export function ipv6View(input: PlanInput, overlays: readonly ActiveOverlay[]): Ipv6View {
  const mappings = dualStacksOf(overlays.map(({ network }) => network));
  const { cluster } = input;
  if (cluster === undefined || mappings.size === 0) {
    return { input, overlays: [] };
  }
  const mapped = <T extends { readonly networkId: string; readonly address: string }>(
    items: readonly T[],
  ): T[] =>
    items.flatMap((item) => {
      const address = mappings.get(item.networkId)?.toIpv6(item.address);
      return address === undefined ? [] : [{ ...item, address }];
    });
  return {
    input: {
      ...input,
      containers: input.containers.map((one) => ({ ...one, attachments: withIpv6Address(one.attachments) })),
      cluster: {
        ...cluster,
        services: cluster.services.map((one) => ({ ...one, virtualIps: mapped(one.virtualIps) })),
      },
    },
    overlays: overlays.flatMap(({ network, endpoints, attachments, ...overlay }) =>
      network.ipv6 === undefined
        ? []
        : {
            ...overlay,
            network,
            subnets: [network.ipv6],
            endpoints: mapped(endpoints),
            attachments: withIpv6Address(attachments),
          },
    ),
  };
}

function withIpv6Address(attachments: readonly LocalAttachment[]): ActiveOverlay['attachments'] {
  return attachments.flatMap((attachment) =>
    attachment.ipv6 === undefined ? [] : [{ ...attachment, ...attachment.ipv6 }],
  );
}
