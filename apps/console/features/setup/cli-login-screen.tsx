'use client';

import { useRouter } from 'next/navigation';
import { useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { CliLoginView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { setTabTitle } from '../../ui/browser/tab-status.ts';
import { Button } from '../../ui/controls/button.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useSession } from '../session/session.tsx';
import { Unreachable } from '../session/unreachable.tsx';
import { AuthLayout, strong } from './auth-layout.tsx';

/** Approves a `swarm login`. The code is never part of the URL, so that a link alone cannot obtain a token. */
export function CliLoginScreen() {
  const t = useTranslations('cliLogin');
  const router = useRouter();
  const { state, isSignInOpen } = useSession();
  useEffect(() => {
    setTabTitle(t('title'));
    if (state.kind === 'signed-out' || state.kind === 'setup') {
      router.replace(routes.login({ next: routes.cliLogin() }));
    }
    // This page has no sign-in dialog. After a reload, it redirects to the sign-in page.
    if (isSignInOpen) {
      window.location.reload();
    }
  }, [state.kind, isSignInOpen, router, t]);
  if (state.kind === 'unreachable') {
    return <Unreachable />;
  }
  return (
    <AuthLayout title={t('title')}>
      {state.kind === 'signed-in' ? <Approval name={state.me.name} /> : null}
    </AuthLayout>
  );
}

function Approval({ name }: { readonly name: string }) {
  const t = useTranslations('cliLogin');
  const [userCode, setUserCode] = useState('');
  const [login, setLogin] = useState<CliLoginView>();
  const [outcome, setOutcome] = useState<'approved' | 'denied'>();
  const lookup = useMutation(async () => setLogin(await call('findCliLogin', { body: { userCode } })));
  const decision = useMutation(async (isApproved: boolean) => {
    await call('decideCliLogin', { body: { userCode, isApproved } });
    setOutcome(isApproved ? 'approved' : 'denied');
  });
  const messages = { not_found: t('wrongCode') };
  if (outcome !== undefined) {
    return <p role="status">{outcome === 'approved' ? t('approved') : t('denied')}</p>;
  }
  if (login === undefined) {
    return (
      <Form className="space-y-4" onSubmit={() => void lookup.run()}>
        <TextField
          label={t('code')}
          hint={t('codeHint')}
          mono
          required
          autoFocus
          maxLength={32}
          autoCapitalize="characters"
          value={userCode}
          onChange={setUserCode}
        />
        <InlineProblem error={lookup.error} messages={messages} />
        <Button type="submit" tone="primary" busy={lookup.isBusy} className="h-9! w-full">
          {t('continue')}
        </Button>
      </Form>
    );
  }
  return (
    <>
      <p role="status" className="break-words">
        {t.rich('request', { ...login, name, strong })}
      </p>
      <Banner tone="warn">{t('warning')}</Banner>
      <InlineProblem error={decision.error} messages={messages} />
      <div className="flex justify-end gap-2">
        <Button onClick={() => void decision.run(false)}>{t('deny')}</Button>
        <Button tone="primary" busy={decision.isBusy} onClick={() => void decision.run(true)}>
          {t('approve')}
        </Button>
      </div>
    </>
  );
}
