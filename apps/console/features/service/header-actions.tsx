'use client';

import { Ellipsis } from 'lucide-react';
import { useTranslations } from 'use-intl';

import type { DomainView } from '@skep/contract';

import type { ServiceRow } from '../../live/rows.ts';
import { useIsPhone } from '../../ui/browser/media.ts';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { OpenLink } from '../domains/open-link.tsx';
import { useServiceEntries } from '../services/service-actions.tsx';

interface HeaderActionsProps {
  readonly service: ServiceRow;
  readonly domains: readonly DomainView[] | undefined;
}

/** The buttons of a service's page. A phone shows one row, and has the others in the menu. */
export function HeaderActions({ service, domains }: HeaderActionsProps) {
  const s = useTranslations('services');
  const isPhone = useIsPhone();
  const { image, scale, edit, pull, restart, rollback, run, remove } = useServiceEntries(service);
  const buttons = [...(isPhone ? [] : [image, scale]), edit, restart, rollback];
  return (
    <>
      {isPhone ? null : <OpenLink domains={domains} />}
      {buttons.map(({ key, label, icon, blocked, onSelect }) => (
        <Button
          key={key}
          icon={isPhone ? undefined : icon}
          blocked={blocked}
          onClick={onSelect}
          className="max-sm:grow"
        >
          {label}
        </Button>
      ))}
      <Menu
        trigger={
          <IconButton label={s('actionsOf', { name: service.spec.name })} tone="plain">
            <Ellipsis size={16} />
          </IconButton>
        }
        entries={[...(isPhone ? [image, scale] : []), run, pull, 'line', remove]}
      />
    </>
  );
}
