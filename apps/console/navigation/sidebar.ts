import type { LucideIcon } from 'lucide-react';

import type { Permission } from '@skep/contract';

import {
  PAGE_LIST,
  SECTION_LIST,
  type Label,
  type PageEntry,
  type PageName,
  type SIDEBAR_GROUPS,
  type SectionName,
} from './pages.ts';

export type EntryKey = PageName | SectionName;

export interface SidebarEntry {
  readonly key: EntryKey;
  readonly label: Label;
  readonly href: string;
  readonly group: (typeof SIDEBAR_GROUPS)[number];
  readonly icon: LucideIcon;
  /** The paths on which the entry is highlighted. */
  readonly paths: readonly string[];
}

/** Returns the labelled pages that a user with these permissions is offered. */
export function visiblePages(
  permissions: readonly Permission[],
): readonly (PageEntry & { readonly label: Label })[] {
  const isAllowed = (permission: Permission | undefined) =>
    permission === undefined || permissions.includes(permission);
  return PAGE_LIST.flatMap(({ label, ...page }) => {
    const section = SECTION_LIST.find(({ name }) => name === page.section);
    return label !== undefined && isAllowed(page.permission) && isAllowed(section?.permission)
      ? { ...page, label }
      : [];
  });
}

/** Returns the sidebar entries for a user with these permissions. */
export function sidebarEntries(permissions: readonly Permission[]): readonly SidebarEntry[] {
  const visible = visiblePages(permissions);
  const pathsOf = (key: EntryKey) =>
    PAGE_LIST.filter(({ name, parent, section }) => [name, parent, section].includes(key)).map(
      ({ path }) => path,
    );
  const pages = visible.flatMap(({ name: key, label, path, sidebar }) =>
    sidebar === undefined ? [] : { key, label, href: path, paths: pathsOf(key), ...sidebar },
  );
  const sections = SECTION_LIST.flatMap(({ name: key, label, sidebar, fallback }) => {
    const paths = pathsOf(key);
    const target =
      visible.find(({ path }) => path === paths[0]) ?? visible.find(({ name }) => name === fallback);
    return target === undefined ? [] : { key, label, href: target.path, paths, ...sidebar };
  });
  return [...pages, ...sections];
}
