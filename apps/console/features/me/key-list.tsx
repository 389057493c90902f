'use client';

import { useTranslations } from 'use-intl';

import { Kbd } from '../../ui/keyboard/kbd.tsx';
import type { KeyGroup } from './key-groups.ts';

export function KeyList({ groups }: { readonly groups: readonly KeyGroup[] }) {
  const t = useTranslations('me');
  return (
    <div className="gap-x-8 sm:columns-2 xl:columns-3">
      {groups.map(({ name, keys }) => (
        <section key={name} className="mb-4 break-inside-avoid">
          <h3 className="mb-1.5 text-xs font-medium text-muted">{t(`keyGroups.${name}`)}</h3>
          <dl className="space-y-1.5">
            {keys.map(([key, text]) => (
              <div key={key} className="flex items-baseline gap-3">
                <dt className="w-24 shrink-0">
                  <Kbd>{key}</Kbd>
                </dt>
                <dd>{t(`keys.${text}`)}</dd>
              </div>
            ))}
          </dl>
        </section>
      ))}
    </div>
  );
}
