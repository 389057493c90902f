'use client';

import { useRouter } from 'next/navigation';
import { useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { preferences, resolveLocale } from '../../ui/browser/preferences.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem, toProblem } from '../../ui/status/problem.tsx';
import { useSession } from '../session/session.tsx';
import { Unreachable } from '../session/unreachable.tsx';
import { AuthLayout } from './auth-layout.tsx';
import { useNewPassword } from './new-password.tsx';
import { takeFragment } from './url-fragment.ts';

/** Page for a one-time link. The user sets a password and is signed in. */
export function WelcomeScreen() {
  const t = useTranslations('session');
  const router = useRouter();
  const { state, signedIn } = useSession();
  const [fragment] = useState(takeFragment);
  const newPassword = useNewPassword();
  useEffect(() => {
    document.title = `${t('welcomeTitle')} · Skep`;
  }, [t]);
  const token = fragment.get('token') ?? '';
  const name = fragment.get('name') ?? '';
  const action = useMutation(async () => {
    await call('choosePassword', {
      body: {
        token,
        password: newPassword.password,
        locale: resolveLocale(preferences().locale, navigator.languages),
      },
    });
    await signedIn();
    router.replace(routes.overview());
  });
  if (state.kind === 'unreachable') {
    return <Unreachable />;
  }
  const isRejected = action.error !== undefined && toProblem(action.error).code === 'unauthenticated';
  const blocked =
    token === ''
      ? t('welcomeNoToken')
      : newPassword.missing > 0
        ? t('charactersMissing', { count: newPassword.missing })
        : undefined;
  return (
    <AuthLayout title={t('welcomeTitle')}>
      {token === '' || isRejected ? (
        <div className="mb-4">
          <Banner tone="warn" role="alert">
            {isRejected ? t('welcomeRejected') : t('welcomeNoToken')}
          </Banner>
        </div>
      ) : null}
      <Form className="space-y-4" canSubmit={blocked === undefined} onSubmit={() => void action.run()}>
        {name === '' ? null : (
          <>
            <p className="text-muted">{t('welcomeIntro', { name })}</p>
            {/* For password managers. */}
            <input type="text" name="username" autoComplete="username" value={name} readOnly hidden />
          </>
        )}
        {newPassword.fields}
        {isRejected ? null : <InlineProblem error={action.error} />}
        <Button type="submit" tone="primary" busy={action.isBusy} blocked={blocked} className="h-9! w-full">
          {t('saveAndSignIn')}
        </Button>
      </Form>
    </AuthLayout>
  );
}
