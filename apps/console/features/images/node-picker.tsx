'use client';

import { useTranslations } from 'use-intl';

import { nodeName, type NodeRow } from '../../live/rows.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Checkbox } from '../../ui/controls/field.tsx';
import { toggleSelection } from '../../ui/table/selection.ts';

interface NodePickerProps {
  readonly nodes: readonly NodeRow[];
  readonly selected: ReadonlySet<string>;
  readonly onChange: (selected: ReadonlySet<string>) => void;
}

export function NodePicker({ nodes, selected, onChange }: NodePickerProps) {
  const t = useTranslations('hosts');
  const areAllSelected = nodes.every(({ id }) => selected.has(id));
  return (
    <fieldset>
      <legend className="mb-1 flex w-full items-center justify-between font-medium">
        {t('nodes')}
        <Button
          tone="ghost"
          onClick={() => onChange(areAllSelected ? new Set() : new Set(nodes.map(({ id }) => id)))}
        >
          {areAllSelected ? t('selectNone') : t('selectAll')}
        </Button>
      </legend>
      <div className="grid max-h-48 gap-1 overflow-y-auto sm:grid-cols-2">
        {nodes.map((node) => (
          <Checkbox
            key={node.id}
            label={nodeName(node)}
            checked={selected.has(node.id)}
            onChange={() => onChange(toggleSelection(selected, node.id))}
          />
        ))}
      </div>
    </fieldset>
  );
}
