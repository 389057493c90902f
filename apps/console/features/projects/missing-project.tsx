'use client';

import { useEffect } from 'react';
import { useTranslations } from 'use-intl';

import { Button } from '../../ui/controls/button.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Empty } from '../../ui/layout/states.tsx';
import { useProjects, useSession } from '../session/session.tsx';
import { useSwitchProject } from '../session/use-projects.ts';

/** Replaces a page if the selected project is not available, or if the user has no role at all. */
export function MissingProject({ name }: { readonly name: string }) {
  const t = useTranslations('projects');
  const [home] = useProjects();
  const switchTo = useSwitchProject();
  const { reloadAccess } = useSession();
  // The project may be newer than this tab's list.
  useEffect(() => {
    void reloadAccess();
  }, [reloadAccess]);
  return (
    <Page title={t('title')}>
      {home === undefined ? (
        <Empty title={t('noRole')}>{t('noRoleText')}</Empty>
      ) : (
        <Empty
          title={t('missing', { name })}
          action={
            <Button tone="primary" onClick={() => switchTo(home.name)}>
              {t('switchTo', { name: home.name })}
            </Button>
          }
        >
          {t('missingText')}
        </Empty>
      )}
    </Page>
  );
}
