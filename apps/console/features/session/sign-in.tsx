'use client';

import { useTranslations } from 'use-intl';

import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { useMe } from './session.tsx';
import { SignInForm } from './sign-in-form.tsx';

/** Asks again in place when the session ended; the page behind keeps everything. */
export function SignInDialog({ open }: { readonly open: boolean }) {
  const t = useTranslations('session');
  const me = useMe();
  return (
    <Dialog
      open={open}
      onOpenChange={() => undefined}
      isModal
      title={t('again')}
      description={t('againHint')}
    >
      <SignInForm name={me?.name ?? ''} />
    </Dialog>
  );
}
