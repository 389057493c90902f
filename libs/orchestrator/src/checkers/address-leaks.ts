import { isTerminalState } from '@skep/model';
import type { ReadTx } from '@skep/store';

/** Leak check: describes the first network whose address count differs from the addresses that owners hold. */
export function findAddressLeak(tx: ReadTx): string | undefined {
  const held = new Map<string, number>();
  const hold = ({ networkId }: { readonly networkId: string }): void => {
    held.set(networkId, (held.get(networkId) ?? 0) + 1);
  };
  tx.list('service').forEach(({ spec, endpoint, pendingDelete }) => {
    endpoint?.virtualIps.forEach(hold);
    for (const { target, ipv4Address = '' } of pendingDelete === true ? [] : (spec.task.networks ?? [])) {
      const allocated = endpoint?.virtualIps.find(({ networkId }) => networkId === target)?.address;
      if (ipv4Address !== '' && allocated?.startsWith(`${ipv4Address}/`) !== true) {
        hold({ networkId: target });
      }
    }
  });
  tx.list('task').forEach(({ status, networks }) => {
    if (!isTerminalState(status.state)) {
      networks.forEach(hold);
    }
  });
  tx.list('attachment').forEach(({ networks }) => {
    networks.forEach(hold);
  });
  const wrong = tx.list('network').find(({ id }) => tx.countAddresses(id) !== (held.get(id) ?? 0));
  return wrong === undefined
    ? undefined
    : `network ${wrong.spec.name} counts ${String(tx.countAddresses(wrong.id))} addresses, ${String(held.get(wrong.id) ?? 0)} are held`;
}
