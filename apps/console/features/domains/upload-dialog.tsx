'use client';

import { FolderOpen } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { CertificateView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { pickFiles } from '../../ui/browser/pick-files.ts';
import { Button } from '../../ui/controls/button.tsx';
import { TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { partsOf, splitPem, type PemParts } from './pem.ts';

/** A larger file is not a certificate, so it is not read. */
const FILE_BYTES_MAX = 1024 * 1024;

interface UploadDialogProps {
  readonly existing: readonly CertificateView[];
  readonly onSaved: (warnings: readonly string[]) => void;
  readonly onClose: () => void;
}

/** Dialog that uploads a certificate and its key. It saves no draft, because the key is a secret. */
export function UploadDialog({ existing, onSaved, onClose }: UploadDialogProps) {
  const t = useTranslations('domains.upload');
  const [name, setName] = useState('');
  const [texts, setTexts] = useState<PemParts>({ chainPem: '', keyPem: '' });
  const [rejected, setRejected] = useState<{ readonly field: keyof PemParts; readonly file: string }>();
  const parts = partsOf(texts);
  const isDirty = texts.chainPem !== '' || texts.keyPem !== '';
  const isReplacing = existing.some((each) => each.source === 'uploaded' && each.name === name.trim());
  const action = useMutation(async () => {
    const { warnings = [] } = await call('uploadCertificate', { body: { name: name.trim(), ...parts } });
    onSaved(warnings);
    onClose();
  });
  const choose = async (field: keyof PemParts) => {
    const [file] = await pickFiles({ multiple: false });
    if (file === undefined) {
      return;
    }
    const found = splitPem(file.size > FILE_BYTES_MAX ? '' : await file.text().catch(() => ''));
    setRejected(found[field] === '' ? { field, file: file.name } : undefined);
    if (found[field] !== '') {
      // A combined file also fills the other field, if that is empty.
      setTexts(({ chainPem, keyPem }) => ({
        chainPem: chainPem === '' ? found.chainPem : chainPem,
        keyPem: keyPem === '' ? found.keyPem : keyPem,
        [field]: found[field],
      }));
    }
  };
  const area = (field: keyof PemParts) => (
    <TextAreaField
      label={t(`${field}.label`)}
      hint={t(`${field}.hint`)}
      error={rejected?.field === field ? t(`${field}.notInFile`, { name: rejected.file }) : undefined}
      aside={
        <Button icon={<FolderOpen size={14} strokeWidth={1.75} />} onClick={() => void choose(field)}>
          {t('choose')}
          <span className="sr-only"> {t(`${field}.label`)}</span>
        </Button>
      }
      rows={4}
      value={texts[field]}
      onChange={(text) => {
        setRejected(undefined);
        setTexts({ ...texts, [field]: text });
      }}
    />
  );
  const missing = (['chainPem', 'keyPem'] as const).find((field) => parts[field] === '');
  return (
    <ActionDialog
      isForm
      title={t('title')}
      description={t('text')}
      isDirty={isDirty}
      confirm={t(isReplacing ? 'replace' : 'confirm')}
      blocked={
        name.trim() === '' ? t('nameMissing') : missing === undefined ? undefined : t(`${missing}.missing`)
      }
      action={action}
      onClose={onClose}
    >
      <TextField
        label={t('name')}
        hint={t(isReplacing ? 'replaces' : 'nameHint')}
        mono
        autoFocus
        example="shop"
        value={name}
        onChange={setName}
      />
      {area('chainPem')}
      {area('keyPem')}
    </ActionDialog>
  );
}
