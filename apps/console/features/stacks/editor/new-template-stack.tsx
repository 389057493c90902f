'use client';

import { useSearchParams } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { routes } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { Empty, Pending } from '../../../ui/layout/states.tsx';
import { splitTemplateName } from '../templates/catalog.ts';
import { RepositoryList } from '../templates/repository-list.tsx';
import { TemplateCommand } from '../templates/template-command.tsx';
import { TemplateGallery } from '../templates/template-gallery.tsx';
import { REPOSITORIES_HREF, useCatalog } from '../templates/use-catalog.ts';
import { TemplateStack } from './template-stack.tsx';

/** Shows the template gallery, the template repositories, or the template that the URL selects. */
export function NewTemplateStack() {
  const t = useTranslations('templates');
  const search = useSearchParams();
  const catalog = useCatalog();
  const back = <LinkButton href={routes.newStack({ way: 'template' })}>{t('allTemplates')}</LinkButton>;
  const selected = search.get('template') ?? '';
  const { repository } = splitTemplateName(selected);
  const isRepositoryView = search.get('view') === 'repositories';
  if (catalog.forbidden !== undefined && (isRepositoryView || repository !== undefined)) {
    return (
      <Empty title={t('repositories.title')} action={back}>
        {catalog.forbidden}
      </Empty>
    );
  }
  if (isRepositoryView) {
    return <RepositoryList repositories={catalog.repositories} />;
  }
  if (selected === '') {
    return <TemplateGallery {...catalog} />;
  }
  const template = catalog.templates.find(({ name }) => name === selected);
  if (template?.buildsImage === true) {
    return <TemplateCommand template={template} />;
  }
  if (template !== undefined) {
    return <TemplateStack key={template.name} template={template} />;
  }
  if (repository !== undefined && catalog.repositories.data === undefined) {
    return <Pending query={catalog.repositories} errorTitle={t('repositories.failed')} />;
  }
  return (
    <Empty
      title={t('unknown', { name: selected })}
      action={
        <div className="flex flex-wrap gap-2">
          {back}
          {repository === undefined ? null : (
            <LinkButton href={REPOSITORIES_HREF}>{t('repositories.title')}</LinkButton>
          )}
        </div>
      }
    >
      {repository === undefined ? t('unknownText') : t('unknownInRepository', { repository })}
    </Empty>
  );
}
