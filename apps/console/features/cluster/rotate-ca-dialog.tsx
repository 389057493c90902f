'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { TextAreaField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

const FIELDS = ['certificatePem', 'keyPem', 'externalUrls'] as const;

/** Dialog that starts a CA rotation. It saves no draft, because the key is a secret. */
export function RotateCaDialog({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('cluster.rotation');
  const [texts, setTexts] = useState({ certificatePem: '', keyPem: '', externalUrls: '' });
  const action = useMutation(async () => {
    const { certificatePem, keyPem } = texts;
    const externalUrls = texts.externalUrls.split(/\s+/).filter(Boolean);
    await call('rotateCa', {
      body: {
        ...(certificatePem.trim() === '' ? {} : { certificatePem }),
        ...(keyPem.trim() === '' ? {} : { keyPem }),
        ...(externalUrls.length === 0 ? {} : { externalUrls }),
      },
    });
    onClose();
  });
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
          value={texts[field]}
          onChange={(text) => setTexts({ ...texts, [field]: text })}
        />
      ))}
    </ActionDialog>
  );
}
