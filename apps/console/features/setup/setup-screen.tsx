'use client';

import { useRouter } from 'next/navigation';
import { useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { preferences, resolveLocale } from '../../ui/browser/preferences.ts';
import { setTabTitle } from '../../ui/browser/tab-status.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem, errorsByField, toProblem } from '../../ui/status/problem.tsx';
import { SecondStep } from '../session/second-factor/lazy-second-step.ts';
import { promptOf } from '../session/second-factor/prompt.ts';
import { useSession } from '../session/session.tsx';
import { Unreachable } from '../session/unreachable.tsx';
import { AuthLayout, strong } from './auth-layout.tsx';
import { useNewPassword } from './new-password.tsx';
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
  const router = useRouter();
  const { bootstrap, signedIn } = useSession();
  const [username, setUsername] = useState('admin');
  const newPassword = useNewPassword();
  const finish = async () => {
    await signedIn();
    router.replace(routes.overview());
  };
  const action = useMutation(async () => {
    await call('setUp', {
      body: {
        token,
        username: username.trim(),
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
          onBack={() => window.location.assign(routes.login())}
        />
      </AuthLayout>
    );
  }
  const { missing } = newPassword;
  const problem = action.error === undefined ? undefined : toProblem(action.error);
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
  const isNameInvalid = 'username' in errorsByField(action.error);
  return (
    <AuthLayout
      title={t('setupTitle')}
      description={
        bootstrap &&
        t.rich('setupIntro', { cluster: bootstrap.clusterName, node: bootstrap.nodeName, strong })
      }
    >
      <Form className="space-y-4" canSubmit={missing === 0} onSubmit={() => void action.run()}>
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
        {newPassword.fields}
        {isNameInvalid ? null : <InlineProblem error={action.error} />}
        <Button
          type="submit"
          tone="primary"
          busy={action.isBusy}
          blocked={missing > 0 ? t('charactersMissing', { count: missing }) : undefined}
          className="h-9! w-full"
        >
          {t('createAndSignIn')}
        </Button>
      </Form>
    </AuthLayout>
  );
}
