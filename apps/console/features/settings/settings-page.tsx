'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { routes } from '../../navigation/routes.ts';
import { Page, Tabs } from '../../ui/layout/page.tsx';

const PARTS = ['cluster', 'managers', 'registries', 'backups', 'notifications', 'upgrade'] as const;

interface SettingsPageProps {
  readonly part: (typeof PARTS)[number];
  readonly actions?: ReactNode;
  readonly children: ReactNode;
}

/** What is set for the cluster as a whole. */
export function SettingsPage({ part, actions, children }: SettingsPageProps) {
  const t = useTranslations('settings');
  return (
    <Page
      title={t(`parts.${part}`)}
      heading={t('title')}
      actions={actions}
      tabs={
        <Tabs
          label={t('tabsLabel')}
          current={part}
          tabs={PARTS.map((key) => ({ key, label: t(`parts.${key}`), href: routes[key]() }))}
        />
      }
    >
      {children}
    </Page>
  );
}
