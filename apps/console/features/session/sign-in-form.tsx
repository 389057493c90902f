'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { Button } from '../../ui/controls/button.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { QuorumNotice } from './quorum-notice.tsx';
import { SecondStep } from './second-factor/lazy-second-step.ts';
import { promptOf } from './second-factor/prompt.ts';
import { useSession } from './session.tsx';

/** Username and password form. It supports paste and password managers. */
export function SignInForm({ name = '', onDone }: { readonly name?: string; readonly onDone?: () => void }) {
  const t = useTranslations('session');
  const { signedIn } = useSession();
  const [username, setUsername] = useState(name);
  const [password, setPassword] = useState('');
  const finish = async () => {
    await signedIn();
    onDone?.();
  };
  const action = useMutation(async () => {
    await call('signIn', { body: { username: username.trim(), password } });
    await finish();
  });
  const prompt = promptOf(action.error);
  if (prompt !== undefined) {
    return <SecondStep prompt={prompt} password={password} onDone={finish} onBack={action.clear} />;
  }
  return (
    <QuorumNotice>
      <Form className="space-y-4" onSubmit={() => void action.run()}>
        <TextField
          label={t('username')}
          name="username"
          autoComplete="username"
          autoCapitalize="none"
          required
          autoFocus={name === ''}
          value={username}
          onChange={setUsername}
        />
        <TextField
          label={t('password')}
          name="password"
          type="password"
          autoComplete="current-password"
          required
          autoFocus={name !== ''}
          value={password}
          onChange={setPassword}
        />
        <InlineProblem error={action.error} messages={{ unauthenticated: t('invalidCredentials') }} />
        <Button type="submit" tone="primary" busy={action.isBusy} className="h-9! w-full">
          {t('signIn')}
        </Button>
      </Form>
    </QuorumNotice>
  );
}
