'use client';

import { Check, ExternalLink } from 'lucide-react';
import { useLocale, useTranslations } from 'use-intl';

import { templateImages, type Template } from '@skep/templates';

import { routes } from '../../../navigation/routes.ts';
import { ExternalLinkButton, LinkButton } from '../../../ui/controls/button.tsx';
import { Fact, Facts, Panel } from '../../../ui/layout/panel.tsx';
import { templateFeatures } from './catalog.ts';
import { TemplateHeading } from './template-heading.tsx';

/** Panel that describes a template above its editor. */
export function TemplateSummary({ template }: { readonly template: Template }) {
  const t = useTranslations('templates');
  const d = useTranslations('domains');
  const locale = useLocale();
  const images = templateImages(template);
  const features = templateFeatures(template);
  return (
    <Panel isSpaced>
      <div className="flex flex-wrap items-center justify-between gap-x-4 gap-y-2">
        <TemplateHeading template={template}>{template.title}</TemplateHeading>
        <div className="flex flex-wrap gap-2">
          {template.homepage === undefined ? null : (
            <ExternalLinkButton href={template.homepage} icon={<ExternalLink size={14} strokeWidth={1.75} />}>
              {t('homepage')}
              <span className="sr-only"> {d('newTab')}</span>
            </ExternalLinkButton>
          )}
          <LinkButton href={routes.newStack({ way: 'template' })}>{t('allTemplates')}</LinkButton>
        </div>
      </div>
      <div className="grid items-start gap-x-8 gap-y-3 lg:grid-cols-2">
        <p className="wrap-anywhere">{template.about[locale]}</p>
        <Facts>
          {images.length === 0 ? null : (
            <Fact name={t('images')}>
              <code className="wrap-anywhere">{images.join(', ')}</code>
            </Fact>
          )}
          {features.length === 0 ? null : (
            <Fact name={t('includes')}>
              <ul className="flex flex-wrap gap-x-4">
                {features.map((feature) => (
                  <li key={feature} className="flex items-center gap-1">
                    <Check size={14} aria-hidden="true" className="text-muted" />
                    {t(`features.${feature}`)}
                  </li>
                ))}
              </ul>
            </Fact>
          )}
        </Facts>
      </div>
    </Panel>
  );
}
