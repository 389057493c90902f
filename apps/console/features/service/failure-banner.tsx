'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { Why } from '@skep/reasons';

import type { TaskRow } from '../../live/rows.ts';
import { taskHref } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Remedies } from '../task/remedies.tsx';
import { WhyDetails } from '../task/why-card.tsx';

interface FailureBannerProps {
  readonly task: TaskRow;
  readonly why: Why;
  readonly tone: 'bad' | 'warn';
  /** The effect on an update. */
  readonly children?: ReactNode;
}

/** Explains a task's failure: the cause, the next step, the last log lines and links to the remedies. */
export function FailureBanner({ task, why, tone, children }: FailureBannerProps) {
  const t = useTranslations('service');
  return (
    <Banner
      tone={tone}
      actions={
        <>
          <Remedies task={task} />
          <LinkButton href={taskHref(task)}>{t('explain')}</LinkButton>
        </>
      }
    >
      <p className="font-semibold break-words">{why.headline}</p>
      <p className="text-muted">
        {t('culprit', { slot: task.slot })} <RelTime atMs={task.status.atMs} />
        {children === undefined ? null : <> · {children}</>}
      </p>
      <WhyDetails task={task} why={why} />
    </Banner>
  );
}
