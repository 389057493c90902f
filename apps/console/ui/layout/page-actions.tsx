'use client';

import { Ellipsis } from 'lucide-react';

import { Button, IconButton } from '../controls/button.tsx';
import type { MenuEntry } from '../popups/menu-list.tsx';
import { Menu } from '../popups/menu.tsx';

interface PageActionsProps {
  readonly primary: MenuEntry | undefined;
  /** The other actions. The primary one is left out, so one list can serve every state of a page. */
  readonly entries: readonly (MenuEntry | 'line' | undefined)[];
  /** The accessible name of the menu's button. */
  readonly label: string;
}

/** The actions in the header of a page: one button, and a menu with the others. */
export function PageActions({ primary, entries, label }: PageActionsProps) {
  const others = entries
    .filter((entry) => entry !== undefined)
    .filter((entry) => entry === 'line' || entry.key !== primary?.key)
    .filter((entry, at, all) => entry !== 'line' || (at > 0 && (all[at + 1] ?? 'line') !== 'line'));
  return (
    <div className="flex items-center justify-end gap-2">
      {primary === undefined ? null : (
        <Button
          tone={primary.tone === 'danger' ? 'danger' : 'primary'}
          icon={primary.icon}
          blocked={primary.blocked}
          onClick={primary.onSelect}
        >
          {primary.label}
        </Button>
      )}
      {others.length === 0 ? null : (
        <Menu
          trigger={
            <IconButton label={label} tone="plain">
              <Ellipsis size={16} />
            </IconButton>
          }
          entries={others}
        />
      )}
    </div>
  );
}
