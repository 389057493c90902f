import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useRows } from '../../live/live.tsx';
import type { NetworkRow } from '../../live/rows.ts';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { useBlocked } from '../session/blocked.ts';
import { isAttached } from './network-members.ts';

type NetworkRemoval = ReturnType<typeof useConfirmation<[NetworkRow]>> & {
  readonly blockedOf: (network: NetworkRow) => string | undefined;
};

export function useNetworkRemoval(): NetworkRemoval {
  const t = useTranslations('networks');
  const syncedCall = useSyncedCall();
  const services = useRows('services');
  const blocked = useBlocked('network.write');
  const removal = useConfirmation(({ id, spec: { name } }: NetworkRow) => ({
    title: t('removeTitle', { name }),
    text: t('removeText'),
    command: `swarm network rm ${name}`,
    act: () => syncedCall('removeNetwork', { params: { network: id } }),
  }));
  const blockedOf = (network: NetworkRow) => {
    const count = services.filter((service) => isAttached(service, network)).length;
    return blocked ?? (count > 0 ? t('inUse', { count }) : undefined);
  };
  return { ...removal, blockedOf };
}
