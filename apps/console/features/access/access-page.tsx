'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { routes } from '../../navigation/routes.ts';
import { Page, Tabs } from '../../ui/layout/page.tsx';

const PARTS = ['users', 'roles', 'tokens'] as const;

interface AccessPageProps {
  readonly part: (typeof PARTS)[number];
  readonly actions?: ReactNode;
  readonly children: ReactNode;
}

/** Who may do what: people, what their roles hold, and programs. */
export function AccessPage({ part, actions, children }: AccessPageProps) {
  const t = useTranslations('access');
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
