'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useAction } from '../../api/use-call.ts';
import { useSettled } from '../../live/live.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Field, TextInput } from '../../ui/controls/field.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { LIMITS, clusterPatch, formOfCluster, wrongFields, type ClusterField } from './cluster-form.ts';

const FIELDS: readonly ClusterField[] = ['name', 'history', 'certificateDays', 'heartbeatSeconds'];

interface ClusterDialogProps {
  readonly spec: ClusterView['spec'];
  readonly onClose: () => void;
}

/** Changes settings of the cluster. What others change meanwhile stays: only what was typed here is sent. */
export function ClusterDialog({ spec, onClose }: ClusterDialogProps) {
  const t = useTranslations('cluster');
  const c = useTranslations('common');
  const settled = useSettled();
  const [base] = useState(() => formOfCluster(spec));
  const [form, setForm] = useState(base);
  const wrong = wrongFields(base, form);
  const patch = clusterPatch(base, form);
  const action = useAction(async () => {
    const { rev } = await call('patchCluster', { body: patch ?? {} });
    await settled(rev);
    onClose();
  });
  const blocked =
    patch === undefined ? t('unchanged') : wrong.length > 0 ? t('wrong', { count: wrong.length }) : undefined;
  return (
    <Dialog
      open
      onOpenChange={onClose}
      title={t('settings')}
      footer={
        <>
          <Button onClick={onClose}>{c('cancel')}</Button>
          <Button tone="primary" type="submit" form="cluster" busy={action.isBusy} blocked={blocked}>
            {t('save')}
          </Button>
        </>
      }
    >
      <form
        id="cluster"
        className="space-y-4"
        onSubmit={(event) => {
          event.preventDefault();
          if (blocked === undefined) {
            void action.run();
          }
        }}
      >
        {FIELDS.map((field) => (
          <Field
            key={field}
            label={t(`typed.${field}`)}
            hint={t(`texts.${field}`)}
            isDirty={form[field] !== base[field]}
            error={
              !wrong.includes(field)
                ? undefined
                : field === 'name'
                  ? t('nameWrong')
                  : t(field === 'history' ? 'wholeBetween' : 'between', LIMITS[field])
            }
          >
            {(control) => (
              <TextInput
                {...control}
                inputMode={field === 'name' ? 'text' : 'decimal'}
                className={field === 'name' ? '' : 'max-w-32'}
                value={form[field]}
                onChange={(event) => setForm({ ...form, [field]: event.target.value })}
              />
            )}
          </Field>
        ))}
        <InlineProblem error={action.error} />
      </form>
    </Dialog>
  );
}
