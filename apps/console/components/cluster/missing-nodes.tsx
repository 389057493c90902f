'use client';

import { useTranslations } from 'use-intl';

import type { MissingNode } from '@skep/contract';

import { Banner } from '../../ui/layout/panel.tsx';
import { NodeLink } from './entity-links.tsx';

const NODES_SHOWN_MAX = 5;

export interface MissingProps {
  readonly missing: readonly MissingNode[];
}

/** Banner that lists the nodes that returned no data, each with the reason. */
export function MissingBanner({ missing }: MissingProps) {
  const t = useTranslations('hosts');
  if (missing.length === 0) {
    return null;
  }
  const hiddenCount = missing.length - NODES_SHOWN_MAX;
  return (
    <Banner tone="warn" role="status">
      <p className="font-medium">{t('missing', { count: missing.length })}</p>
      <ul className="text-muted">
        {missing.slice(0, NODES_SHOWN_MAX).map(({ nodeId, node, code, reason }) => (
          <li key={nodeId} className="break-words">
            <NodeLink name={node} id={nodeId} className="text-text" />{' '}
            {code === 'failed' ? reason : t(`missingReason.${code}`)}
          </li>
        ))}
        {hiddenCount > 0 ? <li>{t('more', { count: hiddenCount })}</li> : null}
      </ul>
    </Banner>
  );
}
