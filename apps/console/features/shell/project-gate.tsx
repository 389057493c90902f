'use client';

import { usePathname, useSearchParams } from 'next/navigation';
import { Fragment, useEffect, useLayoutEffect, useMemo, type ReactNode } from 'react';

import { setProjectSelection, useProjectSelection } from '../../api/project.ts';
import { PAGE_LIST } from '../../navigation/pages.ts';
import { PROJECT_PARAMETER, needsProject, selectionAt } from '../../navigation/project-selection.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { replaceQuery } from '../../ui/browser/query-state.ts';
import { PartialTasks } from '../session/partial-tasks.tsx';
import { rememberProject } from '../session/project-access.ts';
import { useMe, useProjects } from '../session/session.tsx';
import { offerUndo } from '../undo/offer.ts';

const MissingProject = lazyNamed(
  async () => (await import('../projects/missing-project.tsx')).MissingProject,
);

/** Links do not name the project, so a link that opens in a new tab gets that of the tab that last had the focus. */
function useRemember(project: string | undefined): void {
  const user = useMe()?.name;
  useEffect(() => {
    if (user === undefined || project === undefined) {
      return undefined;
    }
    const remember = () => rememberProject(user, project);
    remember();
    window.addEventListener('focus', remember);
    return () => window.removeEventListener('focus', remember);
  }, [user, project]);
}

/**
 * Derives the selected project from the URL, and adds it to a URL that has none. The page is unmounted before the
 * selection changes, so neither its data nor its input can pass to another project.
 */
export function ProjectGate({ children }: { readonly children: ReactNode }) {
  const pathname = usePathname();
  const query = useSearchParams();
  const projects = useProjects();
  const current = useProjectSelection();
  const wanted = useMemo(() => {
    const names = projects.map(({ name }) => name);
    return selectionAt({ pathname, search: query.toString() }, names, current.selected);
  }, [pathname, query, projects, current.selected]);
  const { selected, scope, hasProjects, isMissing } = wanted;
  useLayoutEffect(() => setProjectSelection(wanted), [wanted]);

  // A change of the URL cancels a pending navigation, so it must precede the effects in which pages redirect.
  useLayoutEffect(() => {
    const inUrl = query.get(PROJECT_PARAMETER);
    if (selected !== '' && inUrl !== selected && (hasProjects || inUrl !== null)) {
      replaceQuery({ [PROJECT_PARAMETER]: selected });
    }
  }, [pathname, query, selected, hasProjects]);
  useRemember(isMissing ? undefined : selected);
  useEffect(() => () => offerUndo(undefined), [selected]);

  if (selected !== current.selected || scope !== current.scope) {
    return null;
  }
  if (isMissing && needsProject(pathname)) {
    return (
      <LazyBoundary>
        <MissingProject name={selected} />
      </LazyBoundary>
    );
  }
  const isAboutNodes = PAGE_LIST.some((page) => page.path === pathname && page.projects === 'all');
  return (
    <Fragment key={`${selected} ${scope}`}>
      {isAboutNodes ? <PartialTasks className="border-b border-line px-4 py-1.5 sm:px-6" /> : null}
      {children}
    </Fragment>
  );
}
