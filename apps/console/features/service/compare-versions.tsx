'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ServiceRevisionView } from '@skep/contract';

import { ChangeLine } from '../../components/changes/change-line.tsx';
import { specChanges } from '../../edit/changes/patch.ts';
import { splitImage } from '../../live/rows.ts';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { revisionNumber } from './revision-number.ts';

interface CompareVersionsProps {
  readonly name: string;
  readonly revisions: readonly ServiceRevisionView[];
  /** The initial pair. */
  readonly from: ServiceRevisionView;
  readonly to: ServiceRevisionView;
  readonly onClose: () => void;
}

/** Dialog that compares two revisions of a service field by field. */
export function CompareVersions({ name, revisions, from, to, onClose }: CompareVersionsProps) {
  const t = useTranslations('versions');
  const [pair, setPair] = useState({ from: String(from.revision), to: String(to.revision) });
  const find = (id: string) => revisions.find(({ revision }) => String(revision) === id);
  const values = revisions.map(({ revision }) => String(revision));
  const label = (id: string) => {
    const revision = find(id);
    return revision === undefined
      ? id
      : t('option', {
          version: revisionNumber(revision),
          image: splitImage(revision.spec.task.container.image).name,
        });
  };
  const changes = specChanges(find(pair.from)?.spec, find(pair.to)?.spec);
  return (
    <Dialog width="wide" onClose={onClose} title={t('compareTitle', { name })}>
      <div className="space-y-4">
        <div className="grid gap-3 sm:grid-cols-2">
          <SelectField
            label={t('from')}
            value={pair.from}
            values={values}
            name={label}
            onChange={(selected) => {
              setPair({ ...pair, from: selected });
            }}
          />
          <SelectField
            label={t('to')}
            value={pair.to}
            values={values}
            name={label}
            onChange={(selected) => {
              setPair({ ...pair, to: selected });
            }}
          />
        </div>
        <p role="status" className="font-medium">
          {t('differences', { count: changes.length })}
        </p>
        <ul className="text-xs">
          {changes.map((change) => (
            <ChangeLine key={change.path} {...change} />
          ))}
        </ul>
      </div>
    </Dialog>
  );
}
