'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { Page, Tabs } from '../ui/layout/page.tsx';
import { PAGES, PAGE_LIST, type PageName } from './pages.ts';

type TabName = {
  [Name in PageName]: (typeof PAGES)[Name] extends { section: string } ? Name : never;
}[PageName];

interface SectionPageProps {
  readonly page: TabName;
  readonly actions?: ReactNode;
  readonly children: ReactNode;
}

/** A page of a section, with the other pages of that section as tabs. */
export function SectionPage({ page, actions, children }: SectionPageProps) {
  const t = useTranslations();
  const { label, section } = PAGES[page];
  const tabs = PAGE_LIST.flatMap((each) =>
    each.section === section && each.label !== undefined
      ? { key: each.name, label: t(each.label), href: each.path }
      : [],
  );
  return (
    <Page
      title={t(label)}
      heading={t(`${section}.title`)}
      actions={actions}
      tabs={<Tabs label={t(`${section}.tabsLabel`)} current={page} tabs={tabs} />}
    >
      {children}
    </Page>
  );
}
