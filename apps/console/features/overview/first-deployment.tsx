'use client';

import Link from 'next/link';
import { useTranslations } from 'use-intl';

import { commandInProject } from '../../api/http.ts';
import { useIsPhone } from '../../ui/browser/media.ts';
import { CopyField } from '../../ui/controls/copy.tsx';
import { useDeploySources } from '../deploy/deploy-menu.tsx';

const COMMAND = ['swarm service create', '--name hello', '--publish 8080:80', 'nginx:alpine'];
const CARD = 'flex h-full flex-col gap-1 rounded-md border border-line p-4';

/** Offers every way to deploy, on a cluster without services. */
export function FirstDeployment() {
  const t = useTranslations('overview');
  const sources = useDeploySources();
  const separator = useIsPhone() ? ' \\\n  ' : ' ';
  return (
    <section className="flex flex-col gap-4 rounded-md border border-line bg-surface p-4 sm:p-6">
      <div>
        <h2 className="text-md font-semibold">{t('emptyTitle')}</h2>
        <p className="text-muted">{t('emptyText')}</p>
      </div>
      <ul className="grid gap-3 sm:grid-cols-2 lg:grid-cols-4">
        {sources.map(({ key, icon: Icon, href, label, hint, blocked }) => {
          const content = (
            <>
              <span className="flex items-center gap-2 font-semibold">
                <Icon size={20} strokeWidth={1.75} aria-hidden="true" className="text-accent" />
                {label}
              </span>
              <span className="text-muted">{blocked ?? hint}</span>
            </>
          );
          return (
            <li key={key}>
              {blocked === undefined ? (
                <Link href={href} prefetch={false} className={`${CARD} hover:border-accent hover:bg-raised`}>
                  {content}
                </Link>
              ) : (
                <div className={`${CARD} border-dashed`}>{content}</div>
              )}
            </li>
          );
        })}
      </ul>
      <CopyField
        label={t('emptyCommand')}
        text={commandInProject(COMMAND.join(' '))}
        shown={commandInProject(COMMAND.join(separator))}
        hasVisibleLabel
      />
    </section>
  );
}
