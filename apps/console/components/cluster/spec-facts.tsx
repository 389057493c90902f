'use client';

import { useTranslations } from 'use-intl';

import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { MaskedValue } from '../../ui/controls/masked-value.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Fact } from '../../ui/layout/panel.tsx';

type Container = ServiceRow['spec']['task']['container'];

export function EmptyFact() {
  const t = useTranslations('service');
  return (
    <Fact name={<span className="text-muted">{t('none')}</span>}>
      <span />
    </Fact>
  );
}

/** Shows a container's environment variables, and masks those whose names suggest a secret. */
export function EnvironmentFacts({ env = [] }: { readonly env: Container['env'] }) {
  return env.map((entry) => {
    const at = entry.indexOf('=');
    const name = at < 0 ? entry : entry.slice(0, at);
    return (
      <Fact key={name} name={<code className="break-all">{name}</code>}>
        <MaskedValue name={name} value={at < 0 ? '' : entry.slice(at + 1)} />
      </Fact>
    );
  });
}

interface MountFactsProps {
  readonly mounts: Container['mounts'];
  /** The node that holds the volumes, once the task is assigned. */
  readonly node?: string | undefined;
}

export function MountFacts({ mounts = [], node }: MountFactsProps) {
  const t = useTranslations('service');
  return mounts.map(({ type, source = '', target, readOnly }) => (
    <Fact key={target} name={<code className="break-all">{target}</code>}>
      <span className="text-muted">{type}</span>{' '}
      {type === 'volume' && source !== '' && node !== undefined ? (
        <EntityLink href={routes.volume({ name: source, node })} className="mono">
          {source}
        </EntityLink>
      ) : (
        <code className="break-all">{source}</code>
      )}{' '}
      {readOnly === true ? <span className="text-muted">{t('readOnly')}</span> : null}
    </Fact>
  ));
}
