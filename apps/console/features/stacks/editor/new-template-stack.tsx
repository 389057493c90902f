'use client';

import { useSearchParams } from 'next/navigation';
import { useLocale, useTranslations } from 'use-intl';

import { TEMPLATES } from '@skep/templates';

import { routes } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { TemplateStack } from './template-stack.tsx';

/** Shows the template gallery, or the template that the URL selects. */
export function NewTemplateStack() {
  const t = useTranslations('templates');
  const locale = useLocale();
  const selected = useSearchParams().get('template');
  const template = TEMPLATES.find(({ name }) => name === selected);
  if (template !== undefined) {
    return <TemplateStack key={template.name} template={template} />;
  }
  return (
    <ul className="grid gap-4 px-4 py-4 sm:grid-cols-2 sm:px-6 xl:grid-cols-3">
      {TEMPLATES.map(({ name, title, about }) => (
        <li key={name} className="flex">
          <Panel
            className="w-full"
            title={title}
            actions={
              <LinkButton href={routes.newStack({ way: 'template', template: name })}>
                {t('choose')}
                <span className="sr-only"> {title}</span>
              </LinkButton>
            }
          >
            <p className="text-muted">{about[locale]}</p>
          </Panel>
        </li>
      ))}
    </ul>
  );
}
