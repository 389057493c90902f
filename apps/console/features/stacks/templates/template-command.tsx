'use client';

import { useTranslations } from 'use-intl';

import type { Template } from '@skep/templates';

import { CommandLine } from '../../../ui/controls/copy.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { TemplateSummary } from './template-summary.tsx';

/** Replaces the editor for a template that builds its image, because a deploy from the console builds nothing. */
export function TemplateCommand({ template }: { readonly template: Template }) {
  const t = useTranslations('templates');
  return (
    <div className="space-y-3 px-4 pt-3 sm:px-6">
      <TemplateSummary template={template} />
      <Panel isSpaced>
        <p>{t('needsBuild')}</p>
        <CommandLine command={`swarm stack deploy --template ${template.name} ${template.name}`} />
      </Panel>
    </div>
  );
}
