'use client';

import type { DomainView } from '@skep/contract';

import { useHealthOf } from '../../live/use-health.ts';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { domainState } from './domain-state.ts';

interface DomainBadgeProps {
  readonly item: Pick<DomainView, 'domain'>;
  readonly isHiddenIfHealthy?: boolean;
}

/** Shows the state of a domain. The findings of other objects cause no render. */
export function DomainBadge({ item, isHiddenIfHealthy = false }: DomainBadgeProps) {
  const state = domainState(useHealthOf('domain', item.domain));
  return isHiddenIfHealthy && state.family === 'ok' ? null : <StateBadge state={state} />;
}
