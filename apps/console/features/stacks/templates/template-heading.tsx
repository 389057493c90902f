'use client';

import { Activity, Database, Globe, HardDrive, Package, Users, type LucideIcon } from 'lucide-react';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { TemplateCategory } from '@skep/model/template-categories';
import { templateVersion, type Template } from '@skep/templates';

import { splitTemplateName } from './catalog.ts';

const ICONS: Readonly<Record<TemplateCategory, LucideIcon>> = {
  database: Database,
  storage: HardDrive,
  web: Globe,
  collaboration: Users,
  monitoring: Activity,
  other: Package,
};

interface TemplateHeadingProps {
  readonly template: Template;
  /** The title. */
  readonly children: ReactNode;
}

/** Shows a template's icon, title, version, category and repository. */
export function TemplateHeading({ template, children }: TemplateHeadingProps) {
  const t = useTranslations('templates');
  const f = useTranslations('filters');
  const Icon = ICONS[template.category];
  const version = templateVersion(template);
  const { repository } = splitTemplateName(template.name);
  const facts = [
    version === undefined ? [] : t('version', { version }),
    f(`values.category.${template.category}`),
    repository === undefined ? [] : t('fromRepository', { repository }),
  ].flat();
  return (
    <div className="flex min-w-0 items-center gap-3">
      <span className="grid size-10 shrink-0 place-items-center rounded-md bg-accent/12 text-accent">
        <Icon size={20} strokeWidth={1.75} aria-hidden="true" />
      </span>
      <div className="min-w-0 wrap-anywhere">
        <h2 className="text-base font-semibold">{children}</h2>
        <p className="text-xs text-muted">{facts.join(' · ')}</p>
      </div>
    </div>
  );
}
