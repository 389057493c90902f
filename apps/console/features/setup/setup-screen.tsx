'use client';

import { useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { routes } from '../../navigation/routes.ts';
import { setTabTitle } from '../../ui/browser/tab-status.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem, errorsByField, toProblem } from '../../ui/status/problem.tsx';
import { useSession } from '../session/session.tsx';
import { Unreachable } from '../session/unreachable.tsx';
import { AuthLayout, strong } from './auth-layout.tsx';
import { useFirstSignIn } from './first-sign-in.tsx';
import { useLinkParameters } from './url-fragment.ts';

const NEW_LINK_COMMAND = 'sudo swarm setup-link';

/** Page that creates the first administrator with a setup token, or another one if none can sign in. */
export function SetupScreen() {
  const t = useTranslations('session');
  const { state } = useSession();
  const token = useLinkParameters().get('token') ?? '';
  const [isRecovery, setIsRecovery] = useState(false);
  useEffect(() => {
    setTabTitle(t('setupTitle'));
  }, [t]);
  if (state.kind === 'unreachable') {
    return <Unreachable />;
  }
  if (!isRecovery && (state.kind === 'signed-out' || state.kind === 'signed-in')) {
    return (
      <AuthLayout title={t('setupComplete')} description={t('alreadySetUp')}>
        <LinkButton
          href={state.kind === 'signed-in' ? routes.overview() : routes.login()}
          tone="primary"
          className="h-9! w-full"
        >
          {state.kind === 'signed-in' ? t('openConsole') : t('signIn')}
        </LinkButton>
        {token === '' ? null : (
          <Button className="mt-2 h-9! w-full" onClick={() => setIsRecovery(true)}>
            {t('createAnotherAdministrator')}
          </Button>
        )}
      </AuthLayout>
    );
  }
  return <CreateAdministrator token={token} />;
}

function CreateAdministrator({ token }: { readonly token: string }) {
  const t = useTranslations('session');
  const { bootstrap } = useSession();
  const [username, setUsername] = useState('admin');
  const { form, fields, button, error, secondStep } = useFirstSignIn(
    t('createAndSignIn'),
    (body) => call('setUp', { body: { ...body, token, username: username.trim() } }),
    () => window.location.assign(routes.login()),
  );
  if (secondStep !== undefined) {
    return secondStep;
  }
  const problem = error === undefined ? undefined : toProblem(error);
  const isTokenRejected =
    problem !== undefined && ['permission_denied', 'unauthenticated', 'not_found'].includes(problem.code);
  if (token === '' || isTokenRejected) {
    return (
      <AuthLayout title={t('setupTitle')}>
        <Banner tone="warn" role="alert">
          {isTokenRejected ? t('setupRejected') : t('invalidSetup')}
        </Banner>
        <CopyField label={t('setupCommand')} text={NEW_LINK_COMMAND} />
      </AuthLayout>
    );
  }
  const isNameInvalid = 'username' in errorsByField(error);
  return (
    <AuthLayout
      title={t('setupTitle')}
      description={
        bootstrap &&
        t.rich('setupIntro', { cluster: bootstrap.clusterName, node: bootstrap.nodeName, strong })
      }
    >
      <Form className="space-y-4" {...form}>
        <TextField
          label={t('username')}
          hint={isNameInvalid ? undefined : t('usernameHint')}
          error={isNameInvalid ? <span role="alert">{t('invalidUsername')}</span> : undefined}
          name="username"
          autoComplete="username"
          autoCapitalize="none"
          required
          value={username}
          onChange={setUsername}
        />
        {fields}
        {isNameInvalid ? null : <InlineProblem error={error} />}
        {button}
      </Form>
    </AuthLayout>
  );
}
