'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { TextAreaField } from '../../ui/controls/field.tsx';
import { useForm } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

const FIELDS = ['certificatePem', 'keyPem', 'externalUrls'] as const;

/** Dialog that starts a CA rotation. It saves no draft, because the key is a secret. */
export function RotateCaDialog({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('cluster.rotation');
  const { form: texts, field: bind } = useForm({ certificatePem: '', keyPem: '', externalUrls: '' });
  const action = async () => {
    const { certificatePem, keyPem } = texts;
    const externalUrls = texts.externalUrls.split(/\s+/).filter(Boolean);
    await call('rotateCa', {
      body: {
        ...(certificatePem.trim() === '' ? {} : { certificatePem }),
        ...(keyPem.trim() === '' ? {} : { keyPem }),
        ...(externalUrls.length === 0 ? {} : { externalUrls }),
      },
    });
  };
  const isGenerated = FIELDS.every((field) => texts[field] === '');
  return (
    <ActionDialog
      title={t('rotate')}
      description={t('text')}
      isDirty={!isGenerated}
      confirm={t('rotate')}
      {...(isGenerated ? { command: 'swarm ca --rotate' } : {})}
      action={action}
      onClose={onClose}
    >
      <Banner tone="warn">{t('warning')}</Banner>
      {FIELDS.map((field) => (
        <TextAreaField
          key={field}
          label={t(`labels.${field}`)}
          hint={t(`hints.${field}`)}
          rows={2}
          {...bind(field)}
        />
      ))}
    </ActionDialog>
  );
}
