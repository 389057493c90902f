'use client';

import { useRouter } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { useMutation } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { preferences, resolveLocale, type Locale } from '../../ui/browser/preferences.ts';
import { Button } from '../../ui/controls/button.tsx';
import { SecondStep } from '../session/second-factor/lazy-second-step.ts';
import { promptOf } from '../session/second-factor/prompt.ts';
import { useSession } from '../session/session.tsx';
import { AuthLayout } from './auth-layout.tsx';
import { useNewPassword } from './new-password.tsx';

/** Returns the parts of a form that sets a user's first password with `send`, and signs the user in. */
export function useFirstSignIn(
  label: string,
  send: (body: { password: string; locale: Locale }) => Promise<unknown>,
  onBack: () => void,
) {
  const t = useTranslations('session');
  const router = useRouter();
  const { signedIn } = useSession();
  const { password, missing, fields } = useNewPassword();
  const finish = async () => {
    await signedIn();
    router.replace(routes.overview());
  };
  const { run, error, isBusy } = useMutation(async () => {
    await send({ password, locale: resolveLocale(preferences().locale, navigator.languages) });
    await finish();
  });
  const prompt = promptOf(error);
  const secondStep = prompt && (
    <AuthLayout title={t('signInTitle')}>
      <SecondStep prompt={prompt} password={password} onDone={finish} onBack={onBack} />
    </AuthLayout>
  );
  const blocked = missing > 0 ? t('charactersMissing', { count: missing }) : undefined;
  const button = (
    <Button type="submit" tone="primary" busy={isBusy} blocked={blocked} className="h-9! w-full">
      {label}
    </Button>
  );
  return {
    form: { canSubmit: missing === 0, onSubmit: () => void run() },
    fields,
    button,
    error,
    secondStep,
  };
}
