'use client';

import { useTranslations } from 'use-intl';

import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { useMe } from './session.tsx';
import { SignInForm } from './sign-in-form.tsx';

/** Dialog that asks for a sign-in after the session expired. The page behind it keeps its state. */
export function SignInDialog() {
  const t = useTranslations('session');
  const me = useMe();
  return (
    <Dialog onClose={() => undefined} isModal title={t('signInAgain')} description={t('signInAgainHint')}>
      <SignInForm name={me?.name ?? ''} />
    </Dialog>
  );
}
