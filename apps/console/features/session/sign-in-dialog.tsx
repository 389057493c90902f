'use client';

import { useTranslations } from 'use-intl';

import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { useMe, useSession } from './session.tsx';
import { SignInForm } from './sign-in-form.tsx';
import { SsoButton } from './sso-button.tsx';

/** Dialog that asks for a sign-in after the session expired. The page behind it keeps its state. */
export function SignInDialog() {
  const t = useTranslations('session');
  const me = useMe();
  const { bootstrap } = useSession();
  return (
    <Dialog onClose={() => undefined} isModal title={t('signInAgain')} description={t('signInAgainHint')}>
      {me?.isSsoUser === true && bootstrap?.ssoName !== undefined ? (
        <SsoButton />
      ) : (
        <SignInForm name={me?.name ?? ''} />
      )}
    </Dialog>
  );
}
