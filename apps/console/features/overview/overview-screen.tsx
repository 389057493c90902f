'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { ALL_PROJECTS } from '@skep/model/project-names';

import { useProjectSelection } from '../../api/project.ts';
import { needsExplanation } from '../../live/health.ts';
import { useIsLoaded, useRows, useSummaries } from '../../live/live.tsx';
import { useHealth } from '../../live/use-health.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { DeployMenu } from '../deploy/deploy-menu.tsx';
import { HealthHeadline, HealthNotice } from '../health/health-summary.tsx';
import { useCan } from '../session/session.tsx';
import { useStacks } from '../stacks/use-stacks.ts';
import { ApplicationList } from './application-list.tsx';
import { applicationsOf, findingsOf } from './applications.ts';
import { FirstDeployment } from './first-deployment.tsx';
import { UpgradeBanner } from './upgrade-banner.tsx';

const RecoveryNotice = lazyNamed(async () => (await import('../volumes/recovery-notice.tsx')).RecoveryNotice);
const Problems = lazyNamed(async () => (await import('./panels.tsx')).Problems);
const Activity = lazyNamed(async () => (await import('./panels.tsx')).Activity);

/** The home of a project: its problems, its applications, and then recent events and the nodes. */
export function OverviewScreen() {
  const t = useTranslations('overview');
  const shell = useTranslations('shell');
  const isLoaded = useIsLoaded();
  const nodes = useRows('nodes');
  const [stacks, services, deployments] = [useStacks(), useSummaries(), useRows('deployments')];
  const applications = useMemo(
    () => applicationsOf(stacks, services, deployments),
    [stacks, services, deployments],
  );
  const canSeeVolumes = useCan('node.read');
  const canInvite = useCan('project.write');
  const { scope, hasProjects } = useProjectSelection();
  const isOfProject = hasProjects && scope !== ALL_PROJECTS;
  const healthyText = isOfProject
    ? t('projectHealthy', { services: services.length, name: scope })
    : t('allHealthy', { services: services.length, nodes: nodes.length });
  // The row of an application shows its worst problem, and its page has the others.
  const health = useHealth();
  const inRows = new Set(applications.flatMap((each) => findingsOf(each, health)).map(({ id }) => id));
  const problems = health.findings.filter(
    (each) => each.severity !== 'info' && needsExplanation(each) && !inRows.has(each.id),
  );
  return (
    <Page
      title={shell('sections.applications')}
      heading={isLoaded ? <HealthHeadline healthyText={healthyText} /> : undefined}
      actions={
        <>
          {isOfProject && canInvite ? (
            <LinkButton tone="ghost" href={routes.project({ name: scope })}>
              {t('members')}
            </LinkButton>
          ) : null}
          <DeployMenu />
        </>
      }
    >
      {isLoaded ? (
        <>
          <div className="space-y-4 px-4 pb-4 empty:hidden sm:px-6">
            <HealthNotice />
            <UpgradeBanner />
            <LazyBoundary>
              {canSeeVolumes ? <RecoveryNotice /> : null}
              {problems.length === 0 ? null : <Problems findings={problems} />}
            </LazyBoundary>
            {applications.length === 0 ? <FirstDeployment /> : null}
          </div>
          {applications.length === 0 ? null : <ApplicationList applications={applications} />}
          <LazyBoundary>
            <Activity />
          </LazyBoundary>
        </>
      ) : (
        <Loading />
      )}
    </Page>
  );
}
