'use client';

import { useCallback } from 'react';
import { useTranslations } from 'use-intl';

import { switchHref } from '../../navigation/project-selection.ts';
import { useNavigate } from '../../ui/browser/navigate.tsx';

export const BUILT_IN_ROLES = ['viewer', 'operator', 'deployer', 'admin'] as const;

/** Returns a function that selects a project. The URL decides the selection, so Back returns to the previous one. */
export function useSwitchProject(): (project: string) => void {
  const navigate = useNavigate();
  return useCallback((project) => navigate(switchHref(window.location, project)), [navigate]);
}

/** Returns a function that translates a built-in role. The name of a custom role is unchanged. */
export function useRoleName(): (role: string) => string {
  const t = useTranslations('shell.roles');
  return useCallback(
    (role) => {
      const known = ([...BUILT_IN_ROLES, 'metrics', 'none'] as const).find((each) => each === role);
      return known === undefined ? role : t(known);
    },
    [t],
  );
}
