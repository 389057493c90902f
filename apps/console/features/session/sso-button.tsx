'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { Button } from '../../ui/controls/button.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useSession } from './session.tsx';
import { saveSsoRequest } from './sso-request.ts';

/** Redirects to the identity provider, if one is configured. `next` defaults to the current page. */
export function SsoButton({ next }: { readonly next?: string }) {
  const t = useTranslations('sso');
  const name = useSession().bootstrap?.ssoName;
  const action = useMutation(async () => {
    const { origin, pathname, search } = window.location;
    const { url, request } = await call('startSsoSignIn', { body: { origin } });
    saveSsoRequest({ request, next: next ?? pathname + search });
    window.location.assign(url);
  });
  return name === undefined ? null : (
    <div className="space-y-4 border-line not-first:border-t not-first:pt-4">
      <InlineProblem error={action.error} />
      <Button busy={action.isBusy} className="h-9! w-full" onClick={() => void action.run()}>
        {t('signInWith', { name })}
      </Button>
    </div>
  );
}
