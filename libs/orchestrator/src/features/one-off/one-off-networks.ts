import type { Service, Task } from '@skep/model';
import type { WriteTx } from '@skep/store';

import type { AddressAllocator } from '../../placement/allocator/ipam.ts';
import { chooseAttachments, membershipsOf } from '../../placement/allocator/vip.ts';

/** Allocates an address without aliases on each network of the service, except the ingress network. */
export function oneOffNetworks(tx: WriteTx, service: Service, allocator: AddressAllocator): Task['networks'] {
  const memberships = membershipsOf(tx, service.spec);
  const joined = (memberships.ok ? memberships.value : [])
    .filter(({ network }) => network.spec.ingress !== true)
    .map(({ network }) => ({ network, aliases: [] }));
  const attachments = memberships.ok ? chooseAttachments(tx, joined, allocator) : memberships;
  if (!attachments.ok) {
    throw attachments.error;
  }
  return attachments.value;
}
