'use client';

import { useRouter } from 'next/navigation';
import { useEffect } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { preferences, resolveLocale } from '../../ui/browser/preferences.ts';
import { setTabTitle } from '../../ui/browser/tab-status.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem, toProblem } from '../../ui/status/problem.tsx';
import { SecondStep } from '../session/second-factor/lazy-second-step.ts';
import { promptOf } from '../session/second-factor/prompt.ts';
import { useSession } from '../session/session.tsx';
import { Unreachable } from '../session/unreachable.tsx';
import { AuthLayout, strong } from './auth-layout.tsx';
import { useNewPassword } from './new-password.tsx';
import { useLinkParameters } from './url-fragment.ts';

/** Page for a one-time link. The user sets a password and is signed in. */
export function WelcomeScreen() {
  const t = useTranslations('session');
  const router = useRouter();
  const { state, signedIn } = useSession();
  const fragment = useLinkParameters();
  const newPassword = useNewPassword();
  useEffect(() => {
    setTabTitle(t('welcomeTitle'));
  }, [t]);
  const token = fragment.get('token') ?? '';
  const name = fragment.get('name') ?? '';
  const finish = async () => {
    await signedIn();
    router.replace(routes.overview());
  };
  const action = useMutation(async () => {
    await call('choosePassword', {
      body: {
        token,
        password: newPassword.password,
        locale: resolveLocale(preferences().locale, navigator.languages),
      },
    });
    await finish();
  });
  const prompt = promptOf(action.error);
  if (prompt !== undefined) {
    return (
      <AuthLayout title={t('signInTitle')}>
        <SecondStep
          prompt={prompt}
          password={newPassword.password}
          onDone={finish}
          onBack={() => router.replace(routes.login())}
        />
      </AuthLayout>
    );
  }
  if (state.kind === 'unreachable') {
    return <Unreachable />;
  }
  const isRejected = action.error !== undefined && toProblem(action.error).code === 'unauthenticated';
  if (token === '' || isRejected) {
    return (
      <AuthLayout title={t('welcomeTitle')}>
        <Banner tone="warn" role="alert">
          {isRejected ? t('welcomeRejected') : t('welcomeNoToken')}
        </Banner>
        <LinkButton href={routes.login()} className="h-9! w-full">
          {t('signInInstead')}
        </LinkButton>
      </AuthLayout>
    );
  }
  const { missing } = newPassword;
  const blocked = missing > 0 ? t('charactersMissing', { count: missing }) : undefined;
  return (
    <AuthLayout
      title={t('welcomeTitle')}
      description={name === '' ? undefined : t.rich('welcomeIntro', { name, strong })}
    >
      <Form className="space-y-4" canSubmit={blocked === undefined} onSubmit={() => void action.run()}>
        {/* For password managers. */}
        {name === '' ? null : (
          <input type="text" name="username" autoComplete="username" value={name} readOnly hidden />
        )}
        {newPassword.fields}
        <InlineProblem error={action.error} />
        <Button type="submit" tone="primary" busy={action.isBusy} blocked={blocked} className="h-9! w-full">
          {t('saveAndSignIn')}
        </Button>
      </Form>
    </AuthLayout>
  );
}
