'use client';

import { useTranslations } from 'use-intl';

import { nodeName, type NodeRow } from '../../live/rows.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Checkbox } from '../../ui/controls/field.tsx';

interface NodeChoiceProps {
  readonly nodes: readonly NodeRow[];
  readonly chosen: ReadonlySet<string>;
  readonly onChange: (chosen: ReadonlySet<string>) => void;
}

/** Checkbox list for selecting nodes. */
export function NodeChoice({ nodes, chosen, onChange }: NodeChoiceProps) {
  const t = useTranslations('hosts');
  const areAll = nodes.every(({ id }) => chosen.has(id));
  return (
    <fieldset>
      <legend className="mb-1 flex w-full items-center justify-between font-medium">
        {t('onWhich')}
        <Button
          tone="ghost"
          onClick={() => onChange(areAll ? new Set() : new Set(nodes.map(({ id }) => id)))}
        >
          {areAll ? t('chooseNone') : t('chooseAll')}
        </Button>
      </legend>
      <div className="grid max-h-48 gap-1 overflow-y-auto sm:grid-cols-2">
        {nodes.map((node) => (
          <Checkbox
            key={node.id}
            label={nodeName(node)}
            checked={chosen.has(node.id)}
            onChange={(isChosen) => {
              const wanted = new Set(chosen);
              if (isChosen) {
                wanted.add(node.id);
              } else {
                wanted.delete(node.id);
              }
              onChange(wanted);
            }}
          />
        ))}
      </div>
    </fieldset>
  );
}
