'use client';

import { useRouter, useSearchParams } from 'next/navigation';
import { useEffect } from 'react';
import { useTranslations } from 'use-intl';

import { routes } from '../../navigation/routes.ts';
import { setTabTitle } from '../../ui/browser/tab-status.ts';
import { useSession } from '../session/session.tsx';
import { SignInForm } from '../session/sign-in-form.tsx';
import { SsoButton } from '../session/sso-button.tsx';
import { Unreachable } from '../session/unreachable.tsx';
import { AuthLayout } from './auth-layout.tsx';

/** Allows only same-origin paths, to prevent an open redirect. */
function safeNext(next: string | null): string {
  return next !== null && /^\/(?![/\\])/.test(next) ? next : routes.overview();
}

export function LoginScreen() {
  const t = useTranslations('session');
  const router = useRouter();
  const next = safeNext(useSearchParams().get('next'));
  const { state, bootstrap } = useSession();
  useEffect(() => {
    setTabTitle(t('signIn'));
  }, [t]);
  useEffect(() => {
    if (state.kind === 'signed-in') {
      router.replace(next);
    }
    if (state.kind === 'setup') {
      router.replace(routes.setup());
    }
  }, [state.kind, next, router]);
  if (state.kind === 'unreachable') {
    return <Unreachable />;
  }
  return (
    <AuthLayout
      title={t('signInTitle')}
      description={bootstrap === undefined ? '\u00a0' : t('signInTo', { cluster: bootstrap.clusterName })}
    >
      <SignInForm />
      <SsoButton next={next} />
    </AuthLayout>
  );
}
