'use client';

import { Plus } from 'lucide-react';
import { useEffect, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ProjectView } from '@skep/contract';

import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { EntityLink, Page } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { useProjects, useSession } from '../session/session.tsx';
import { useRoleName } from '../session/use-projects.ts';
import { CustomRoles } from './custom-roles.tsx';

const ProjectDialog = lazyDialog(async () => (await import('./project-dialog.tsx')).ProjectDialog);

const hrefOf = ({ name }: ProjectView): string => routes.project({ name });

/** Page that lists the user's projects and the custom roles. */
export function ProjectsScreen() {
  const t = useTranslations('projects');
  const projects = useProjects();
  const { reloadAccess } = useSession();
  const blocked = useBlocked('cluster.write');
  const [isCreating, setCreating] = useState(false);
  const columns = useColumns();
  const roleName = useRoleName();
  useEffect(() => {
    void reloadAccess();
  }, [reloadAccess]);
  return (
    <Page
      title={t('title')}
      actions={
        <Button tone="primary" icon={<Plus size={16} />} blocked={blocked} onClick={() => setCreating(true)}>
          {t('create')}
        </Button>
      }
    >
      <p className="px-4 pb-3 text-muted sm:px-6">{t('intro')}</p>
      {projects.length === 0 ? (
        <Empty title={t('noRole')}>{t('noRoleText')}</Empty>
      ) : (
        <div>
          <DataTable
            label={t('title')}
            columns={columns}
            rows={projects}
            rowKey={({ name }) => name}
            rowHref={hrefOf}
            card={(project) => (
              <>
                <p className="text-base font-medium">{project.name}</p>
                <p className="text-xs text-muted">
                  {[roleName(project.role), project.description ?? []].flat().join(' · ')}
                </p>
              </>
            )}
          />
        </div>
      )}
      <div className="p-4 sm:px-6">
        <CustomRoles />
      </div>
      {isCreating ? <ProjectDialog onClose={() => setCreating(false)} /> : null}
    </Page>
  );
}

function useColumns(): readonly Column<ProjectView>[] {
  const t = useTranslations('projects');
  const c = useTranslations('common');
  const shell = useTranslations('shell');
  const roleName = useRoleName();
  return useMemo(
    () => [
      {
        key: 'name',
        header: c('name'),
        width: '220px',
        cell: (project) => <EntityLink href={hrefOf(project)}>{project.name}</EntityLink>,
        sort: ({ name }) => name,
      },
      { key: 'description', header: t('description'), cell: ({ description }) => description ?? '–' },
      { key: 'role', header: t('yourRole'), width: '150px', cell: ({ role }) => roleName(role) },
      ...(['stacks', 'services'] as const).map((key): Column<ProjectView> => ({
        key,
        header: shell(`entries.${key}`),
        width: '110px',
        cell: (project) => <span className="figures">{project[key]}</span>,
        sort: (project) => project[key],
      })),
    ],
    [t, c, shell, roleName],
  );
}
