'use client';

import { Check, ChevronDown, FolderKanban } from 'lucide-react';
import { useTranslations } from 'use-intl';

import { ALL_PROJECTS } from '@skep/model/project-names';

import { useProjectSelection } from '../../api/project.ts';
import { routes } from '../../navigation/routes.ts';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { useProjects, useSession } from '../session/session.tsx';
import { useSwitchProject } from '../session/use-projects.ts';

/** The menu in the header that shows and changes the selected project. */
export function ProjectSwitcher() {
  const t = useTranslations('projects');
  const names = useProjects().map(({ name }) => name);
  const { selected } = useProjectSelection();
  const { reloadAccess } = useSession();
  const switchTo = useSwitchProject();
  const navigate = useNavigate();
  const labelOf = (project: string) => (project === ALL_PROJECTS ? t('all') : project);
  const entryOf = (project: string) => ({
    key: `project ${project}`,
    label: labelOf(project),
    icon: project === selected ? <Check size={14} /> : undefined,
    isCurrent: project === selected,
    onSelect: () => {
      if (project !== selected) {
        switchTo(project);
      }
    },
  });
  return (
    <Menu
      trigger={
        <Button
          aria-label={t('switcher', { name: labelOf(selected) })}
          icon={<FolderKanban size={16} strokeWidth={1.75} className="max-sm:hidden" />}
          onPointerEnter={() => void reloadAccess()}
        >
          <span className="max-w-20 truncate py-1 sm:max-w-44">{labelOf(selected)}</span>
          <ChevronDown size={14} />
        </Button>
      }
      entries={[
        ...(names.length > 1 ? [entryOf(ALL_PROJECTS), 'line' as const] : []),
        ...names.map(entryOf),
        'line',
        { key: 'manage', label: t('manage'), onSelect: () => navigate(routes.projects()) },
      ]}
    />
  );
}
