'use client';

import { useRouter } from 'next/navigation';
import { useEffect } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { routes } from '../../navigation/routes.ts';
import { setTabTitle } from '../../ui/browser/tab-status.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem, toProblem } from '../../ui/status/problem.tsx';
import { useSession } from '../session/session.tsx';
import { Unreachable } from '../session/unreachable.tsx';
import { AuthLayout, strong } from './auth-layout.tsx';
import { useFirstSignIn } from './first-sign-in.tsx';
import { useLinkParameters } from './url-fragment.ts';

/** Page for a one-time link. The user sets a password and is signed in. */
export function WelcomeScreen() {
  const t = useTranslations('session');
  const router = useRouter();
  const { state } = useSession();
  const fragment = useLinkParameters();
  useEffect(() => {
    setTabTitle(t('welcomeTitle'));
  }, [t]);
  const token = fragment.get('token') ?? '';
  const name = fragment.get('name') ?? '';
  const { form, fields, button, error, secondStep } = useFirstSignIn(
    t('saveAndSignIn'),
    (body) => call('choosePassword', { body: { ...body, token } }),
    () => router.replace(routes.login()),
  );
  if (secondStep !== undefined) {
    return secondStep;
  }
  if (state.kind === 'unreachable') {
    return <Unreachable />;
  }
  const isRejected = error !== undefined && toProblem(error).code === 'unauthenticated';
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
  return (
    <AuthLayout
      title={t('welcomeTitle')}
      description={name === '' ? undefined : t.rich('welcomeIntro', { name, strong })}
    >
      <Form className="space-y-4" {...form}>
        {/* For password managers. */}
        {name === '' ? null : (
          <input type="text" name="username" autoComplete="username" value={name} readOnly hidden />
        )}
        {fields}
        <InlineProblem error={error} />
        {button}
      </Form>
    </AuthLayout>
  );
}
