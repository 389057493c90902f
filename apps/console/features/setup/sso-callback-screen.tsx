'use client';

import { useEffect, useRef } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { setTabTitle } from '../../ui/browser/tab-status.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { toProblem } from '../../ui/status/problem.tsx';
import { takeSsoRequest } from '../session/sso-request.ts';
import { AuthLayout } from './auth-layout.tsx';

/** The page to which the identity provider redirects. It passes the response to the managers. */
export function SsoCallbackScreen() {
  const t = useTranslations('sso');
  const { run, error } = useMutation(async () => {
    const { origin, pathname, search: query } = window.location;
    window.history.replaceState(null, '', pathname);
    const started = takeSsoRequest();
    if (started === undefined) {
      throw new Error(t('notStarted'));
    }
    await call('finishSsoSignIn', { body: { request: started.request, query } });
    const next = new URL(started.next, origin);
    window.location.replace(next.origin === origin ? next : routes.overview());
  });
  const hasRun = useRef(false);
  useEffect(() => {
    setTabTitle(t('title'));
    if (!hasRun.current) {
      hasRun.current = true;
      void run();
    }
  }, [run, t]);
  return error === undefined ? (
    <AuthLayout title={t('title')}>
      <p role="status">{t('signingIn')}</p>
    </AuthLayout>
  ) : (
    <AuthLayout title={t('signInFailed')}>
      <Banner tone="warn" role="alert">
        {toProblem(error).detail}
      </Banner>
      <p className="text-muted">{t('signInRemedy')}</p>
      <LinkButton href={routes.login()} className="h-9! w-full">
        {t('backToSignIn')}
      </LinkButton>
    </AuthLayout>
  );
}
