'use client';

import { useTranslations } from 'use-intl';

import type { ServiceRow } from '../../../live/rows.ts';
import { updateOrder } from '../../../live/update-order.ts';
import { useDuration } from '../../../ui/format/quantity.tsx';

interface UpdatePolicyProps {
  readonly spec: ServiceRow['spec'];
  readonly policy: ServiceRow['spec']['update'];
}

/** Describes an update or rollback policy, with the order that is in effect. */
export function UpdatePolicy({ spec, policy }: UpdatePolicyProps) {
  const t = useTranslations('service');
  const duration = useDuration();
  return t('updatePolicy', {
    count: policy?.parallelism ?? 1,
    order: updateOrder(spec, policy),
    delay: duration((policy?.delayNs ?? 0) / 1e6),
    action: policy?.failureAction ?? 'pause',
  });
}
