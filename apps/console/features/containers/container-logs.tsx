'use client';

import { useTranslations } from 'use-intl';

import type { ContainerView } from '@skep/contract';

import { LogViewer } from '../../components/logs/log-viewer.tsx';
import { PageRest } from '../../ui/layout/page.tsx';

const NOTHING_MORE = {};

/** What a container writes, of whatever it is. Its address names it: rights on containers are apart from those on tasks. */
export function ContainerLogs({ container }: { readonly container: ContainerView }) {
  const t = useTranslations('containers');
  const { name, nodeId, startedAtMs } = container;
  return (
    <PageRest>
      <LogViewer
        // The output ends with the program, and goes on when that is started again.
        key={startedAtMs}
        select={NOTHING_MORE}
        path={`/nodes/${encodeURIComponent(nodeId)}/containers/${encodeURIComponent(name)}/logs/stream`}
        name={name}
        emptyHint={t('silent')}
      />
    </PageRest>
  );
}
