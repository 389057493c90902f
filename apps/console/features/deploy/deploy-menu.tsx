'use client';

import { Box, ChevronDown, FileCode2, GitBranch, LayoutTemplate } from 'lucide-react';
import { useRouter } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { routes } from '../../navigation/routes.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { useForbidden } from '../session/blocked.ts';

/** Returns the sources of a deployment. `blocked` is the reason why the user may not use one. */
export function useDeploySources() {
  const t = useTranslations('shell.deploy');
  const noService = useForbidden('service.write');
  const noStack = useForbidden('stack.write');
  const sources = [
    { key: 'image', icon: Box, href: routes.deploy(), blocked: noService },
    { key: 'compose', icon: FileCode2, href: routes.newStack(), blocked: noStack },
    { key: 'template', icon: LayoutTemplate, href: routes.newStack({ way: 'template' }), blocked: noStack },
    { key: 'git', icon: GitBranch, href: routes.newStack({ way: 'git' }), blocked: noStack },
  ] as const;
  return sources.map((source) => ({ ...source, label: t(source.key), hint: t(`${source.key}Hint`) }));
}

/** The "Deploy" button, which offers every source. It is disabled for a user who may use none. */
export function DeployMenu() {
  const t = useTranslations('shell.deploy');
  const router = useRouter();
  const sources = useDeploySources();
  const blocked = sources.some((source) => source.blocked === undefined) ? undefined : sources[0]?.blocked;
  const button = (
    <Button tone="primary" blocked={blocked}>
      {t('button')}
      <ChevronDown size={14} aria-hidden="true" />
    </Button>
  );
  return blocked === undefined ? (
    <Menu
      trigger={button}
      entries={sources.map((source) => ({
        key: source.key,
        label: (
          <>
            <span className="font-medium">{source.label}</span>
            <span className="block text-xs text-muted">{source.hint}</span>
          </>
        ),
        icon: <source.icon size={16} strokeWidth={1.75} />,
        blocked: source.blocked,
        onSelect: () => {
          router.push(source.href);
        },
      }))}
    />
  ) : (
    button
  );
}
