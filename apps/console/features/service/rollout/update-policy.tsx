'use client';

import { useTranslations } from 'use-intl';

import type { OrderSource, RolloutPhase } from '@skep/model/update-order';

import { isStaged, updateOrder } from '../../../live/update-order.ts';
import { useDuration } from '../../../ui/format/quantity.tsx';

interface UpdatePolicyProps {
  readonly service: OrderSource;
  readonly phase: RolloutPhase;
}

/** Describes an update or rollback policy, with the order that is in effect. */
export function UpdatePolicy({ service, phase }: UpdatePolicyProps) {
  const t = useTranslations('service');
  const duration = useDuration();
  const policy = service.spec[phase];
  if (isStaged(service.spec)) {
    return t('stagedPolicy');
  }
  return t('updatePolicy', {
    count: policy?.parallelism ?? 1,
    order: updateOrder(service, phase),
    delay: duration((policy?.delayNs ?? 0) / 1e6),
    action: policy?.failureAction ?? 'pause',
  });
}
