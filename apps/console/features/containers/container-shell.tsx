'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ContainerView } from '@skep/contract';

import { PageFill } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import { useBlocked } from '../session/blocked.ts';
import { TaskShell } from '../task/task-shell.tsx';
import { shellNameOf } from './container-state.ts';

/**
 * Shows a shell in any container. The terminal stays visible after the container exits, so that its last output can be
 * read.
 */
export function ContainerShell({ container }: { readonly container: ContainerView }) {
  const t = useTranslations('containers');
  const blocked = useBlocked('container.exec');
  const { name, nodeId, state } = container;
  const [wasRunning, setWasRunning] = useState(false);
  if (state === 'running' && !wasRunning) {
    setWasRunning(true);
  }
  if (state !== 'running' && !wasRunning) {
    return <Empty title={t('needsRunning')}>{t('needsRunningText')}</Empty>;
  }
  return (
    <PageFill>
      <TaskShell target={{ container: name, node: nodeId }} name={shellNameOf(container)} blocked={blocked} />
    </PageFill>
  );
}
