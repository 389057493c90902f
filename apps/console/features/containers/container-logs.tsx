'use client';

import { useTranslations } from 'use-intl';

import type { ContainerView } from '@skep/contract';

import { LogViewer } from '../../components/logs/log-viewer.tsx';
import { PageFill } from '../../ui/layout/page.tsx';

const EMPTY_SELECTOR = {};

/**
 * Shows the logs of any container. It uses the container endpoint, because containers and tasks have separate
 * permissions.
 */
export function ContainerLogs({ container }: { readonly container: ContainerView }) {
  const t = useTranslations('containers');
  const { name, nodeId, startedAtMs } = container;
  return (
    <PageFill>
      <LogViewer
        // The stream ends when the container exits, so a restart remounts the viewer.
        key={startedAtMs}
        select={EMPTY_SELECTOR}
        path={`/nodes/${encodeURIComponent(nodeId)}/containers/${encodeURIComponent(name)}/logs/stream`}
        name={name}
        emptyHint={t('noOutput')}
      />
    </PageFill>
  );
}
