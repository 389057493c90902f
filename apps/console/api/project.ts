import { useSyncExternalStore } from 'react';

import { DEFAULT_PROJECT } from '@skep/model/project-names';

/** The project in which this tab works. */
export interface ProjectSelection {
  /** The user's choice: a project, or `*` for all. It is empty for a user without any role. */
  readonly selected: string;
  /** What requests and the live store cover. It differs from the choice on pages about nodes, and for a missing project. */
  readonly scope: string;
  /** Whether the user has a role in a project other than the default one. Otherwise requests name no project. */
  readonly hasProjects: boolean;
  /** The selected project does not exist, or the user has no role there. */
  readonly isMissing: boolean;
  /** The page shows the objects of all projects, so a change would have no project. */
  readonly isReadOnly: boolean;
}

const INITIAL: ProjectSelection = {
  selected: DEFAULT_PROJECT,
  scope: DEFAULT_PROJECT,
  hasProjects: false,
  isMissing: false,
  isReadOnly: false,
};

let current = INITIAL;
const listeners = new Set<() => void>();

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function setProjectSelection(selection = INITIAL): void {
  if (JSON.stringify(selection) !== JSON.stringify(current)) {
    current = selection;
    listeners.forEach((listener) => listener());
  }
}

export function useProjectSelection(): ProjectSelection {
  return useSyncExternalStore(
    subscribe,
    () => current,
    () => INITIAL,
  );
}

/** Returns the project that requests name. */
export function requestProject(): string | undefined {
  return current.hasProjects ? current.scope : undefined;
}
