'use client';

import { GitBranch } from 'lucide-react';
import Link from 'next/link';
import { useLocale, useTranslations } from 'use-intl';

import type { Template } from '@skep/templates';

import { routes } from '../../../navigation/routes.ts';
import { useQueryState } from '../../../ui/browser/query-state.ts';
import { Button, LinkButton } from '../../../ui/controls/button.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { Empty } from '../../../ui/layout/states.tsx';
import { FilterBox } from '../../../ui/lists/filter-box.tsx';
import { FilterChips } from '../../../ui/lists/filter-chips.tsx';
import { LiveRegion } from '../../../ui/status/live-region.tsx';
import { toProblem, useProblemText } from '../../../ui/status/problem.tsx';
import { filterGallery } from './catalog.ts';
import { TemplateHeading } from './template-heading.tsx';
import { REPOSITORIES_HREF, type Catalog } from './use-catalog.ts';

/** Lists the templates. The search and the category are in the URL. */
export function TemplateGallery({ templates, ...status }: Catalog) {
  const t = useTranslations('templates');
  const c = useTranslations('common');
  const locale = useLocale();
  const [query, setQuery] = useQueryState('q');
  const [category, setCategory] = useQueryState('category');
  const { shown, chips, matchCount } = filterGallery(templates, { query, category }, locale);
  const clear = () => {
    setQuery('');
    setCategory('');
  };
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <div className="flex flex-wrap items-center gap-x-4 gap-y-2">
        <FilterBox label={t('search')} value={query} onChange={setQuery} />
        <div className="flex min-w-0 grow basis-full max-xl:order-last xl:basis-0">
          <FilterChips chips={chips} onFilter={setCategory} />
        </div>
        <LinkButton href={REPOSITORIES_HREF} icon={<GitBranch size={14} strokeWidth={1.75} />}>
          {t('repositories.title')}
        </LinkButton>
      </div>
      <RepositoryStatus {...status} />
      <LiveRegion text={t('count', { count: shown.length })} />
      {shown.length === 0 ? (
        <Empty
          title={t('noMatch')}
          action={
            matchCount > 0 ? (
              <Button onClick={() => setCategory('')}>{t('allCategories', { count: matchCount })}</Button>
            ) : (
              <Button onClick={clear}>{c('clearFilter')}</Button>
            )
          }
        >
          {t('noMatchText')}
        </Empty>
      ) : (
        <ul aria-label={t('list')} className="grid grid-cols-1 gap-3 sm:grid-cols-2 xl:grid-cols-3">
          {shown.map((template) => (
            <TemplateCard key={template.name} template={template} />
          ))}
        </ul>
      )}
    </div>
  );
}

function TemplateCard({ template }: { readonly template: Template }) {
  const locale = useLocale();
  return (
    <li className="relative space-y-2 rounded-md border border-line bg-surface p-4 transition-colors duration-[120ms] hover:border-control">
      <TemplateHeading template={template}>
        <Link
          href={routes.newStack({ way: 'template', template: template.name })}
          prefetch={false}
          className="rounded-sm after:absolute after:inset-0 hover:text-accent"
        >
          {template.title}
        </Link>
      </TemplateHeading>
      <p className="line-clamp-4 wrap-anywhere text-muted">{template.about[locale]}</p>
    </li>
  );
}

/** Reports why templates from repositories can be missing or outdated. */
function RepositoryStatus({ repositories: { data, error, reload }, forbidden }: Omit<Catalog, 'templates'>) {
  const t = useTranslations('templates');
  const c = useTranslations('common');
  const problemText = useProblemText();
  if (forbidden !== undefined) {
    return (
      <Banner tone="off">
        {t('repositories.hidden')} {forbidden}
      </Banner>
    );
  }
  if (error !== undefined) {
    return (
      <Banner tone="bad" role="alert" actions={<Button onClick={reload}>{c('retry')}</Button>}>
        <p className="font-medium">{t('repositories.failed')}</p>
        {problemText(toProblem(error))}
      </Banner>
    );
  }
  if (data === undefined) {
    return (
      // It fills the gap above the cards, so that they do not move when the list arrives.
      <p role="status" className="-mt-4 mb-0 h-4 text-xs text-muted">
        {t('repositories.loading')}
      </p>
    );
  }
  const names = data.items
    .filter((repository) => repository.error !== undefined || repository.problems.length > 0)
    .map(({ name }) => name);
  return names.length === 0 ? null : (
    <Banner
      tone="warn"
      role="status"
      actions={<LinkButton href={REPOSITORIES_HREF}>{t('repositories.details')}</LinkButton>}
    >
      {t('repositories.incomplete', { names: names.join(', ') })}
    </Banner>
  );
}
