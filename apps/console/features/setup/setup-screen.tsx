'use client';

import { useRouter } from 'next/navigation';
import { useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { preferences, resolveLocale } from '../../ui/browser/preferences.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem, toProblem } from '../../ui/status/problem.tsx';
import { useSession } from '../session/session.tsx';
import { Unreachable } from '../session/unreachable.tsx';
import { AuthLayout } from './auth-layout.tsx';
import { useNewPassword } from './new-password.tsx';
import { takeFragment } from './url-fragment.ts';

/** Runs on a manager's host, where the local socket needs no authentication. */
const NEW_LINK_COMMAND =
  'curl -sX POST --unix-socket /run/skep/skep.sock http://localhost/api/v1/bootstrap/setup-token';

/** Page that creates the first administrator with a setup token. */
export function SetupScreen() {
  const t = useTranslations('session');
  const { state } = useSession();
  const [token] = useState(() => takeFragment().get('token') ?? '');
  useEffect(() => {
    document.title = `${t('setupTitle')} · Skep`;
  }, [t]);
  if (state.kind === 'unreachable') {
    return <Unreachable />;
  }
  if (state.kind === 'signed-out' || state.kind === 'signed-in') {
    return (
      <AuthLayout title={t('setupTitle')}>
        <div className="space-y-4">
          <p>{t('alreadySetUp')}</p>
          <LinkButton href={state.kind === 'signed-in' ? routes.overview() : routes.login()} tone="primary">
            {t('signIn')}
          </LinkButton>
        </div>
      </AuthLayout>
    );
  }
  return <CreateAdministrator token={token} />;
}

function CreateAdministrator({ token }: { readonly token: string }) {
  const t = useTranslations('session');
  const router = useRouter();
  const { bootstrap, signedIn } = useSession();
  const [username, setUsername] = useState('admin');
  const newPassword = useNewPassword();
  const action = useMutation(async () => {
    await call('setUp', {
      body: {
        token,
        username: username.trim(),
        password: newPassword.password,
        locale: resolveLocale(preferences().locale, navigator.languages),
      },
    });
    await signedIn();
    router.replace(routes.overview());
  });
  const { missing } = newPassword;
  const problem = action.error === undefined ? undefined : toProblem(action.error);
  const isTokenRejected =
    problem !== undefined && ['permission_denied', 'unauthenticated', 'not_found'].includes(problem.code);
  const hasNoToken = token === '';
  return (
    <AuthLayout title={t('setupTitle')}>
      {bootstrap === undefined ? null : (
        <p className="mb-4 text-muted">
          {t('setupIntro', { cluster: bootstrap.clusterName, node: bootstrap.nodeName })}
        </p>
      )}
      {hasNoToken || isTokenRejected ? (
        <div className="mb-4 space-y-3">
          <Banner tone="warn" role="alert">
            {hasNoToken ? t('invalidSetup') : t('setupRejected')}
          </Banner>
          <CopyField label={t('setupCommand')} text={NEW_LINK_COMMAND} />
        </div>
      ) : null}
      <Form className="space-y-4" canSubmit={missing === 0 && !hasNoToken} onSubmit={() => void action.run()}>
        <TextField
          label={t('username')}
          hint={t('usernameHint')}
          name="username"
          autoComplete="username"
          autoCapitalize="none"
          required
          value={username}
          onChange={setUsername}
        />
        {newPassword.fields}
        {isTokenRejected ? null : <InlineProblem error={action.error} />}
        <Button
          type="submit"
          tone="primary"
          busy={action.isBusy}
          blocked={
            hasNoToken
              ? t('invalidSetup')
              : missing > 0
                ? t('charactersMissing', { count: missing })
                : undefined
          }
          className="h-9! w-full"
        >
          {t('createAndSignIn')}
        </Button>
      </Form>
    </AuthLayout>
  );
}
