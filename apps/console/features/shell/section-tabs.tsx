'use client';

import { usePathname } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { PAGE_LIST } from '../../navigation/pages.ts';
import { sectionTabs } from '../../navigation/sidebar.ts';
import { Tabs } from '../../ui/layout/page.tsx';
import { useMe } from '../session/session.tsx';
import { ProblemCount } from './problem-count.tsx';

/** The second level of the navigation: the pages of the current section. */
export function SectionTabs() {
  const t = useTranslations();
  const pathname = usePathname();
  const pages = sectionTabs(pathname, useMe()?.permissions ?? []);
  const current = PAGE_LIST.find(({ path }) => path === pathname);
  const section = pages[0]?.section;
  return section === undefined ? null : (
    <div className="shrink-0 bg-surface pb-px">
      <Tabs
        label={t(`shell.sections.${section}`)}
        current={current?.parent ?? current?.name ?? ''}
        tabs={pages.map((page) => ({
          key: page.name,
          label: t(page.label),
          href: page.path,
          badge: page.name === 'overview' ? undefined : <ProblemCount pages={[page]} />,
        }))}
      />
    </div>
  );
}
