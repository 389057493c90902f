'use client';

import { Pencil, Plus } from 'lucide-react';

import type { QueryResult } from '../../api/use-request.ts';
import { Button, IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { QueryFrame } from '../../ui/layout/states.tsx';

interface Action {
  readonly label: string;
  readonly run: () => void;
}

interface ListItem {
  readonly key: string;
  readonly name: string;
  readonly detail: string;
  readonly edit: Action;
  readonly remove: Action;
}

interface ListPanelProps {
  readonly title: string;
  readonly query: QueryResult<unknown>;
  readonly errorTitle: string;
  readonly emptyText: string;
  readonly items: readonly ListItem[];
  readonly add: Action;
  /** The reason why the list cannot be changed. */
  readonly blocked: string | undefined;
}

/** A panel with a short list that users can edit. */
export function ListPanel({ title, query, errorTitle, emptyText, items, add, blocked }: ListPanelProps) {
  return (
    <Panel
      isFlush
      title={title}
      actions={
        <Button icon={<Plus size={14} />} blocked={blocked} onClick={add.run}>
          {add.label}
        </Button>
      }
    >
      <QueryFrame
        query={query}
        errorTitle={errorTitle}
        rows={2}
        isEmpty={items.length === 0}
        empty={<p className="px-4 py-3 text-muted">{emptyText}</p>}
      >
        <ul aria-label={title} className="divide-y divide-line/60">
          {items.map(({ key, name, detail, edit, remove }) => (
            <li key={key} className="flex items-center gap-1 py-1.5 pr-2 pl-4">
              <div className="min-w-0 flex-1 break-words">
                <p className="font-medium">{name}</p>
                <p className="text-xs text-muted">{detail}</p>
              </div>
              <IconButton label={edit.label} blocked={blocked} onClick={edit.run}>
                <Pencil size={14} />
              </IconButton>
              <RemoveButton label={remove.label} blocked={blocked} onClick={remove.run} />
            </li>
          ))}
        </ul>
      </QueryFrame>
    </Panel>
  );
}
