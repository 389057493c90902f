'use client';

import { useTranslations } from 'use-intl';

import type { UsageMark } from '@skep/contract';

import { useReader } from '../../components/cluster/use-explanations.ts';
import { useNodeOf } from '../../live/live.tsx';
import { nodeName } from '../../live/rows.ts';
import { translateEvent } from '../../live/translate-event.ts';
import type { ChartMark } from '../../ui/charts/chart-model.ts';
import { isMarked, markOf } from './chart-data.ts';

/** Returns the events of a history as localized chart marks. */
export function useMarks(annotations: readonly UsageMark[] = []): readonly ChartMark[] {
  const t = useTranslations('usage');
  const nodeOf = useNodeOf();
  const reader = useReader();
  const nameOfNode = (id: string) => {
    const node = nodeOf(id);
    return node === undefined ? undefined : nodeName(node);
  };
  return annotations.filter(isMarked).map((mark) => {
    // An OOM kill has the same message as any task failure.
    const action = mark.action === 'task.oom' ? 'task.failed' : mark.action;
    const event = { ...mark, action, target: mark.target ?? { kind: '' } };
    const { message } = translateEvent(event, nameOfNode, reader);
    const name = mark.deployment?.name ?? '';
    const revision = mark.deployment?.release ?? mark.deployment?.revision;
    return markOf(mark, revision === undefined ? message : t('ofRevision', { name, revision, message }));
  });
}
