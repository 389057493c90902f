'use client';

import { useRouter, useSearchParams } from 'next/navigation';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { ViewSwitch } from '../../ui/controls/view-switch.tsx';
import type { Tab } from '../../ui/layout/page.tsx';

const EDITING_TABS = ['variables', 'domains', 'scaling', 'schedule'] as const;

/** The tabs whose changes are staged. Of the settings, only the update strategy is. */
export type EditingTab = (typeof EDITING_TABS)[number] | 'config';

export const editingTabOf = (tab: string): EditingTab | undefined =>
  EDITING_TABS.find((each) => each === tab);

/** A value of the `tab` parameter. */
type View =
  | EditingTab
  | 'overview'
  | 'deployments'
  | 'revisions'
  | 'logs'
  | 'metrics'
  | 'tasks'
  | 'backups'
  | 'yaml'
  | 'events'
  | 'source'
  | 'git';

/** The views of each tab. The first is its default. */
type TabTable = readonly (readonly [View, ...View[]])[];

/** A job has a schedule where other services have scaling. */
const ALIASES: Readonly<Record<string, View>> = {
  scaling: 'schedule',
  schedule: 'scaling',
};

export interface ApplicationTabs {
  readonly tab: View;
  readonly tabs: readonly Tab[];
  readonly view: View;
  readonly viewSwitch: ReactNode;
}

/** Returns the tabs of an application, and the tab and view that the URL selects. */
export function useApplicationTabs(table: TabTable, hrefOf: (tab: string) => string): ApplicationTabs {
  const t = useTranslations('editing');
  const router = useRouter();
  const requested = useSearchParams().get('tab') ?? '';
  const known = (name: string | undefined) => table.flat().find((each) => each === name);
  const view = known(requested) ?? known(ALIASES[requested]) ?? 'overview';
  const views = table.find((each) => each.includes(view)) ?? [view];
  const href = (key: View) => hrefOf(key === 'overview' ? '' : key);
  return {
    tab: views[0],
    tabs: table.map(([key]) => ({
      key,
      label: t(`tabs.${key === 'git' ? 'source' : key}`),
      href: href(key),
    })),
    view,
    viewSwitch: views.length > 1 && (
      <div className="px-4 pt-4 sm:px-6">
        <ViewSwitch
          label={t('view')}
          value={view}
          options={views.map((value) => ({
            value,
            label: t(value === 'source' ? 'composeFile' : `tabs.${value}`),
          }))}
          onChange={(key) => router.push(href(key), { scroll: false })}
        />
      </div>
    ),
  };
}
