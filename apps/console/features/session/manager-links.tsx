'use client';

import { useTranslations } from 'use-intl';

import type { ManagerAddress, WelcomeFrame } from '../../live/protocol.ts';

interface ManagerLinksProps {
  readonly managers: readonly ManagerAddress[];
  readonly welcome?: WelcomeFrame | undefined;
}

/** Links to the same page on the console's domain and the other managers. Each origin needs its own sign-in. */
export function ManagerLinks({ managers, welcome }: ManagerLinksProps) {
  const t = useTranslations('shell');
  const domain = welcome?.domainUrl;
  const others = [
    ...(domain === undefined || managers.length < 2 ? [] : [{ name: new URL(domain).host, url: domain }]),
    ...managers.filter(({ id }) => id !== welcome?.node.id),
  ].filter(({ url = '' }) => new URL(url, location.origin).origin !== location.origin);
  const links = () =>
    others.map(({ name, url }, index) => (
      <span key={url}>
        {index > 0 ? ', ' : ''}
        <a
          href={new URL(location.pathname + location.search, url).href}
          className="font-semibold underline underline-offset-2"
        >
          {name}
        </a>
      </span>
    ));
  return others.length === 0 ? null : (
    <>
      {t.rich('continueOn', { links })}{' '}
      {welcome !== undefined && domain === undefined ? t('bars.domainHint') : null}
    </>
  );
}
