import type { Permission } from '@skep/contract';

import { PAGE_LIST, SECTIONS, type Label, type PageEntry, type Section, type SectionName } from './pages.ts';

type ListedPage = PageEntry & { readonly label: Label };

export interface SidebarEntry extends Section {
  readonly key: SectionName;
  readonly href: string;
  readonly pages: readonly ListedPage[];
}

/** Returns the labelled pages that a user with these permissions is offered. */
export function visiblePages(permissions: readonly Permission[]): readonly ListedPage[] {
  return PAGE_LIST.flatMap(({ label, ...page }) =>
    label !== undefined && (page.permission === undefined || permissions.includes(page.permission))
      ? { ...page, label }
      : [],
  );
}

/** Returns the section of the page at a path, or that of its list page. */
export function sectionAt(pathname: string): SectionName | undefined {
  const page = PAGE_LIST.find(({ path }) => path === pathname);
  return page?.section ?? PAGE_LIST.find(({ name }) => name === page?.parent)?.section;
}

/** Returns the sidebar entries for a user with these permissions. */
export function sidebarEntries(permissions: readonly Permission[]): readonly SidebarEntry[] {
  const visible = visiblePages(permissions);
  return (Object.entries(SECTIONS) as [SectionName, Section][]).flatMap(([key, section]) => {
    const pages = visible.filter((page) => page.section === key);
    const isAllowed = section.permissions?.some((each) => permissions.includes(each)) ?? true;
    return isAllowed && pages[0] !== undefined ? { ...section, key, href: pages[0].path, pages } : [];
  });
}

/** Returns the tabs above the page at a path. The page of an object has breadcrumbs instead, unless it is a view of its list. */
export function sectionTabs(pathname: string, permissions: readonly Permission[]): readonly ListedPage[] {
  const page = PAGE_LIST.find(({ path }) => path === pathname);
  const section = page?.name === 'configs' ? sectionAt(pathname) : page?.section;
  const pages = visiblePages(permissions).filter((each) => section !== undefined && each.section === section);
  return pages.length > 1 ? pages : [];
}
