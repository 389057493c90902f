'use client';

import { Pencil, Plus } from 'lucide-react';
import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { QueryResult } from '../../api/use-request.ts';
import { Button, IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { QueryFrame } from '../../ui/layout/states.tsx';

interface ListPanelProps<T> {
  /** The section of the messages. */
  readonly kind: 'bindings' | 'shares' | 'roles';
  readonly query: QueryResult<unknown>;
  readonly items: readonly T[] | undefined;
  readonly detail: (item: T) => string;
  /** Without an item, the dialog adds one. */
  readonly dialog: (item: T | undefined, onClose: () => void) => ReactNode;
  readonly removeCommand: (item: T) => string;
  readonly remove: (item: T) => Promise<unknown>;
  /** The reason why the list cannot be changed. */
  readonly blocked: string | undefined;
}

/** A panel with a short list that users can edit. */
export function ListPanel<T extends { readonly name: string; readonly kind?: string; readonly id?: string }>(
  props: ListPanelProps<T>,
) {
  const { kind, query, items = [], blocked } = props;
  const t = useTranslations(`projects.${kind}`);
  const [editing, setEditing] = useState<{ readonly item?: T }>();
  const removal = useConfirmation((item: T) => ({
    title: t('removeOf', { name: item.name }),
    text: t('removeText'),
    ...(t.has('remove' as 'add') && { confirm: t('remove' as 'add') }),
    command: props.removeCommand(item),
    act: () => props.remove(item).then(query.reload),
  }));
  return (
    <Panel
      isFlush
      title={t('title')}
      actions={
        <Button icon={<Plus size={14} />} blocked={blocked} onClick={() => setEditing({})}>
          {t('add')}
        </Button>
      }
    >
      <QueryFrame
        query={query}
        errorTitle={t('failed')}
        rows={2}
        isEmpty={items.length === 0}
        empty={<p className="px-4 py-3 text-muted">{t('empty')}</p>}
      >
        <ul aria-label={t('title')} className="divide-y divide-line/60">
          {items.map((item) => (
            <li
              key={`${item.kind ?? ''} ${item.id ?? item.name}`}
              className="flex items-center gap-1 py-1.5 pr-2 pl-4"
            >
              <div className="min-w-0 flex-1 break-words">
                <p className="font-medium">{item.name}</p>
                <p className="text-xs text-muted">{props.detail(item)}</p>
              </div>
              <IconButton
                label={t('editOf', { name: item.name })}
                blocked={blocked}
                onClick={() => setEditing({ item })}
              >
                <Pencil size={14} />
              </IconButton>
              <RemoveButton
                label={t('removeOf', { name: item.name })}
                blocked={blocked}
                onClick={() => removal.open(item)}
              />
            </li>
          ))}
        </ul>
      </QueryFrame>
      {editing === undefined ? null : props.dialog(editing.item, () => setEditing(undefined))}
      {removal.dialog}
    </Panel>
  );
}
