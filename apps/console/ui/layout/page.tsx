'use client';

import clsx from 'clsx';
import { ChevronRight } from 'lucide-react';
import Link from 'next/link';
import { useEffect, useRef, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { setTabTitle } from '../browser/tab-status.ts';
import { ScrollStrip } from './scroll-strip.tsx';

export interface Crumb {
  readonly label: string;
  readonly href: string;
}

interface PageProps {
  readonly title: string;
  /** Replaces the plain title in the heading. */
  readonly heading?: ReactNode;
  readonly crumbs?: readonly Crumb[];
  readonly aside?: ReactNode;
  readonly actions?: ReactNode;
  readonly tabs?: ReactNode;
  readonly children: ReactNode;
  /** `reading` limits the width for forms and details. `full` suits lists and logs. */
  readonly width?: 'full' | 'reading';
}

/** Shows a page with its breadcrumbs, title and actions. Focuses the heading on mount and sets the document title. */
export function Page(props: PageProps) {
  const { title, heading, crumbs = [], aside, actions, tabs, children, width = 'full' } = props;
  const t = useTranslations('shell');
  const h1 = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    setTabTitle(title);
  }, [title]);
  useEffect(() => {
    if (document.activeElement === null || document.activeElement === document.body) {
      h1.current?.focus({ preventScroll: true });
    }
  }, []);
  return (
    <div className={clsx('flex min-h-full flex-col', width === 'reading' && 'max-w-[1280px]')}>
      <header className="px-4 pt-3 pb-3 sm:px-6 sm:pt-4">
        {crumbs.length === 0 ? null : (
          <nav aria-label={t('breadcrumb')} className="mb-1 flex items-center gap-1 text-xs text-muted">
            {crumbs.map((crumb, at) => (
              <span key={crumb.href} className="inline-flex items-center gap-1">
                {at === 0 ? null : <ChevronRight size={12} aria-hidden="true" />}
                <Link href={crumb.href} prefetch={false} className="link py-1">
                  {crumb.label}
                </Link>
              </span>
            ))}
          </nav>
        )}
        <div className="flex min-h-8 flex-wrap items-center justify-between gap-x-4 gap-y-2">
          <h1
            ref={h1}
            tabIndex={-1}
            className="min-w-0 text-lg leading-8 font-semibold tracking-[-0.01em] break-words"
          >
            {heading ?? title}
          </h1>
          {aside}
          {/* On a phone, the actions stay next to the title if they fit. If they wrap, they fill each line. */}
          <div className="flex flex-wrap items-center justify-end gap-2 max-sm:*:grow max-sm:empty:hidden sm:flex-1">
            {actions}
          </div>
        </div>
      </header>
      {tabs}
      <div className="flex min-h-0 flex-1 flex-col">{children}</div>
    </div>
  );
}

/**
 * Fills the space below the page header, for content that scrolls internally, such as logs and shells. It adapts to the
 * dock, banners and wrapped toolbars, and its content never lengthens the page.
 */
export function PageFill({ children }: { readonly children: ReactNode }) {
  return (
    <div className="relative min-h-96 flex-1 max-sm:min-h-[32rem]">
      <div className="absolute inset-0 flex flex-col">{children}</div>
    </div>
  );
}

export interface Tab {
  readonly key: string;
  readonly label: string;
  readonly href: string;
  readonly count?: number;
  readonly badge?: ReactNode;
}

/** Shows the tabs of a detail page. They are links, so each has a URL and a history entry. */
export function Tabs({
  tabs,
  current,
  label,
}: {
  readonly tabs: readonly Tab[];
  readonly current: string;
  readonly label: string;
}) {
  return (
    // The negative margin merges the border with that of a table directly below.
    <ScrollStrip className="-mb-px border-b border-line">
      <nav aria-label={label} className="-mb-px flex gap-1 px-3 sm:px-5">
        {tabs.map((tab) => (
          <Link
            key={tab.key}
            href={tab.href}
            prefetch={false}
            scroll={false}
            aria-current={tab.key === current ? 'page' : undefined}
            className={clsx(
              'inline-flex h-9 items-center gap-1.5 border-b-2 px-2 font-medium whitespace-nowrap focus-visible:outline-offset-[-2px]',
              tab.key === current
                ? 'border-accent text-text'
                : 'border-transparent text-muted hover:border-line hover:text-text',
            )}
          >
            {tab.label}
            {tab.count === undefined ? null : <span className="text-xs text-muted figures">{tab.count}</span>}
            {tab.badge}
          </Link>
        ))}
      </nav>
    </ScrollStrip>
  );
}

export function EntityLink({
  href,
  children,
  className,
}: {
  readonly href: string;
  readonly children: ReactNode;
  readonly className?: string;
}) {
  return (
    <Link href={href} prefetch={false} className={clsx('link font-medium', className)}>
      {children}
    </Link>
  );
}
