'use client';

import { useSearchParams } from 'next/navigation';
import { useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ProjectView } from '@skep/contract';
import { DEFAULT_PROJECT } from '@skep/model/project-names';

import { call } from '../../api/call.ts';
import { useProjectSelection } from '../../api/project.ts';
import { switchHref } from '../../navigation/project-selection.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { PageActions } from '../../ui/layout/page-actions.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Fact, FactsPanel } from '../../ui/layout/panel.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import { useBlocked, useUnavailable } from '../session/blocked.ts';
import { useCan, useProjects, useSession } from '../session/session.tsx';
import { useRoleName } from '../session/use-projects.ts';
import { QuotaPanel } from './quota-panel.tsx';
import { RoleBindings } from './role-bindings.tsx';
import { Shares } from './shares.tsx';

const CreateUser = lazyDialog(async () => (await import('../access/create-user.tsx')).CreateUser);
const ProjectDialog = lazyDialog(async () => (await import('./project-dialog.tsx')).ProjectDialog);

const inProject = (pathname: string, project: string): string =>
  switchHref({ pathname, search: '' }, project);

/** Page with the details of one project. It does not depend on the selected one. */
export function ProjectScreen() {
  const t = useTranslations('projects');
  const name = useSearchParams().get('name') ?? '';
  const project = useProjects().find((each) => each.name === name);
  const { reloadAccess } = useSession();
  const [invited, setInvited] = useState(0);
  useEffect(() => {
    void reloadAccess();
  }, [reloadAccess]);
  return (
    <Page
      title={name === '' ? t('title') : name}
      crumbs={[{ label: t('title'), href: routes.projects() }]}
      width="reading"
      actions={
        project === undefined ? undefined : (
          <Actions project={project} onInvited={() => setInvited(invited + 1)} />
        )
      }
    >
      {project === undefined ? (
        <Empty title={t('missing', { name })}>{t('missingText')}</Empty>
      ) : (
        <Details key={name} project={project} invited={invited} />
      )}
    </Page>
  );
}

function Actions({ project, onInvited }: { readonly project: ProjectView; readonly onInvited: () => void }) {
  const t = useTranslations('projects');
  const c = useTranslations('common');
  const { name } = project;
  const navigate = useNavigate();
  const { selected } = useProjectSelection();
  const { reloadAccess } = useSession();
  const blocked = useBlocked('cluster.write');
  const removal = useConfirmation(() => ({
    title: t('removeTitle', { name }),
    text: t('removeText'),
    command: `swarm project rm ${name}`,
    act: async () => {
      await call('removeProject', { params: { project: name } });
      await reloadAccess();
      navigate(inProject(routes.projects(), selected === name ? DEFAULT_PROJECT : selected));
    },
  }));
  const [isInviting, setInviting] = useState(false);
  const invite = {
    key: 'invite',
    label: t('invite'),
    blocked: useBlocked('user.write'),
    onSelect: () => setInviting(true),
  };
  const open = {
    key: 'open',
    label: t('open'),
    onSelect: () => navigate(inProject(routes.overview(), name)),
  };
  const remove = {
    key: 'remove',
    label: c('remove'),
    tone: 'danger',
    blocked,
    onSelect: () => removal.open(),
  } as const;
  return (
    <>
      <PageActions
        label={c('actions')}
        primary={useCan('user.write') ? invite : open}
        entries={[open, invite, 'line', name === DEFAULT_PROJECT ? undefined : remove]}
      />
      {isInviting ? (
        <CreateUser
          project={name}
          onClose={() => {
            setInviting(false);
            onInvited();
          }}
        />
      ) : null}
      {removal.dialog}
    </>
  );
}

function Details({ project, invited }: { readonly project: ProjectView; readonly invited: number }) {
  const t = useTranslations('projects');
  const shell = useTranslations('shell');
  const roleName = useRoleName();
  const unavailable = useUnavailable();
  const [isEditing, setEditing] = useState(false);
  const canManage = project.permissions.includes('project.write');
  return (
    <div className="space-y-4 px-4 sm:px-6">
      <FactsPanel
        title={t('details')}
        actions={
          canManage ? (
            <Button blocked={unavailable} onClick={() => setEditing(true)}>
              {t('editDescription')}
            </Button>
          ) : undefined
        }
      >
        <Fact name={t('description')}>{project.description ?? '–'}</Fact>
        <Fact name={t('prefix')}>{project.prefix === '' ? '–' : <code>{project.prefix}</code>}</Fact>
        <Fact name={t('yourRole')}>{roleName(project.role)}</Fact>
        <Fact name={shell('entries.stacks')}>{project.stacks}</Fact>
        <Fact name={shell('entries.services')}>{project.services}</Fact>
      </FactsPanel>
      <QuotaPanel project={project.name} />
      {canManage ? (
        <>
          <RoleBindings project={project.name} invited={invited} />
          <Shares project={project.name} />
        </>
      ) : (
        <p className="text-muted">{t('cannotManage')}</p>
      )}
      {isEditing ? <ProjectDialog project={project} onClose={() => setEditing(false)} /> : null}
    </div>
  );
}
