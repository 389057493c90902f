'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { FindingView } from '@skep/contract';

import { FindingBanners } from '../../components/cluster/findings.tsx';
import { isProblem } from '../../live/health.ts';
import { useRow } from '../../live/live.tsx';
import { routes, taskHref } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Remedies } from './remedies.tsx';
import { TaskEvidence } from './why-card.tsx';

interface FindingProps {
  readonly finding: FindingView;
}

/** Returns the tab on which a user resolves a finding that names no task. */
function tabOf({ code, check, subject: { kind } }: FindingView) {
  if (code === 'stack.syncFailed') {
    return { tab: 'git', label: 'stacks.overview.showGit' } as const;
  }
  const isOfDeployment = code === 'stack.failed' || (check === 'services' && kind === 'service');
  return isOfDeployment ? ({ tab: 'deployments', label: 'service.showDeployment' } as const) : undefined;
}

function Actions({ finding }: FindingProps) {
  const t = useTranslations();
  const task = useRow('tasks', finding.taskId);
  const { kind, name } = finding.subject;
  const target = tabOf(finding);
  if (task !== undefined) {
    return (
      <>
        <Remedies task={task} />
        <LinkButton href={taskHref(task)}>{t('service.explain')}</LinkButton>
      </>
    );
  }
  if (kind === 'domain') {
    return <LinkButton href={routes.domains({ q: name })}>{t('service.showDomain')}</LinkButton>;
  }
  return target === undefined ? null : (
    <LinkButton href={routes[kind === 'stack' ? 'stack' : 'service']({ name, tab: target.tab })}>
      {t(target.label)}
    </LinkButton>
  );
}

function Evidence({ finding: { taskId, command } }: FindingProps) {
  const task = useRow('tasks', taskId);
  return task === undefined ? null : <TaskEvidence task={task} command={command} />;
}

/** The page has a button for each of these. */
const COMMANDS_WITH_BUTTON = /^swarm (--project \S+ )?(deployment inspect|(service|stack) (logs|rollback)) /;

interface IncidentsProps {
  readonly findings: readonly FindingView[];
  readonly hasSubject?: boolean;
  /** The summary of the page. Errors and warnings come before it, and unconfirmed states after it. */
  readonly children: ReactNode;
}

/** Shows the findings of a service or a stack, with the last log lines of the failed task and links to the remedies. */
export function Incidents({ findings, hasSubject = false, children }: IncidentsProps) {
  // A failed task is the cause, and a failed deployment its consequence.
  const sorted = findings
    .toSorted((a, b) => Number(a.taskId === undefined) - Number(b.taskId === undefined))
    .map((each) => (COMMANDS_WITH_BUTTON.test(each.command ?? '') ? { ...each, command: undefined } : each));
  const banners = (shown: readonly FindingView[]) => (
    <FindingBanners
      findings={shown}
      hasSubject={hasSubject}
      actions={(finding) => <Actions finding={finding} />}
      details={(finding) => <Evidence finding={finding} />}
    />
  );
  return (
    <>
      {banners(sorted.filter(isProblem))}
      {children}
      {banners(sorted.filter((each) => !isProblem(each)))}
    </>
  );
}
