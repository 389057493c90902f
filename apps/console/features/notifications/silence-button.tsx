'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { FindingView } from '@skep/contract';

import { isProblem } from '../../live/health.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useBlocked } from '../session/blocked.ts';

const SilenceDialog = lazyDialog(async () => (await import('./silence-dialog.tsx')).SilenceDialog);

/** Opens the silence dialog with the subject and code of a finding that can raise an alert. */
export function SilenceButton({ finding }: { readonly finding: FindingView }) {
  const t = useTranslations('silences');
  const blocked = useBlocked('cluster.write');
  const [isOpen, setOpen] = useState(false);
  const { subject, code, silence } = finding;
  return (
    <>
      {isProblem(finding) && silence === undefined ? (
        <Button blocked={blocked} onClick={() => setOpen(true)}>
          {t('confirm')}
        </Button>
      ) : null}
      {isOpen ? (
        <SilenceDialog
          initial={{ kind: subject.kind, subject: subject.name, code }}
          onClose={() => setOpen(false)}
        />
      ) : null}
    </>
  );
}
