'use client';

import { FileCog, HardDrive, KeyRound } from 'lucide-react';
import { useTranslations } from 'use-intl';

import { routes } from '../../../navigation/routes.ts';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { shortName, type ResourceKind } from './resources.ts';

const KINDS = {
  volume: { Icon: HardDrive, href: (name: string) => routes.volume({ name }) },
  secret: { Icon: KeyRound, href: () => routes.secrets() },
  config: { Icon: FileCog, href: () => routes.configs() },
} as const;

interface ResourceLinkProps {
  readonly stack: string;
  readonly kind: ResourceKind;
  readonly name: string;
}

export function ResourceLink({ stack, kind, name }: ResourceLinkProps) {
  const t = useTranslations('stacks.overview');
  const { Icon, href } = KINDS[kind];
  return (
    <span title={`${t(`kind.${kind}`)} ${name}`} className="flex min-w-0 items-center gap-2">
      <Icon size={13} aria-hidden="true" className="shrink-0 text-muted" />
      <EntityLink href={href(name)} className="min-w-6 truncate leading-6 font-normal!">
        <span className="sr-only">{t(`kind.${kind}`)} </span>
        {shortName(stack, name)}
      </EntityLink>
    </span>
  );
}
