'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { Page } from '../ui/layout/page.tsx';
import { PAGES, type PageName } from './pages.ts';

interface SectionPageProps {
  readonly page: {
    [Name in PageName]: (typeof PAGES)[Name] extends { label: string } ? Name : never;
  }[PageName];
  readonly actions?: ReactNode;
  readonly children: ReactNode;
}

/** A page whose title is the label of its tab. */
export function SectionPage({ page, ...props }: SectionPageProps) {
  const t = useTranslations();
  return <Page title={t(PAGES[page].label)} {...props} />;
}
