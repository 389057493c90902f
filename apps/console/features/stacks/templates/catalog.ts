import { TEMPLATE_CATEGORIES } from '@skep/model/template-categories';
import { searchTemplates, variantSources, type Template } from '@skep/templates';

import type { Chip } from '../../../ui/lists/chips.ts';

/** Splits a template's name. A built-in template has no repository. */
export function splitTemplateName(fullName: string): { repository: string | undefined; name: string } {
  const slash = fullName.indexOf('/');
  return { repository: slash < 0 ? undefined : fullName.slice(0, slash), name: fullName.slice(slash + 1) };
}

interface GalleryFilter {
  readonly query: string;
  /** An unknown category, such as an empty one, selects all. */
  readonly category: string;
}

/** Returns the matching templates by relevance, then title, and a chip with the number of matches for each category. */
export function filterGallery(templates: readonly Template[], filter: GalleryFilter, locale: string) {
  const category = TEMPLATE_CATEGORIES.find((each) => each === filter.category);
  const sorted = templates.toSorted((a, b) => a.title.localeCompare(b.title, locale));
  const matches = searchTemplates(sorted, { query: filter.query });
  const chips = TEMPLATE_CATEGORIES.filter(
    (value) => value === category || templates.some((template) => template.category === value),
  ).map((value): Chip => ({
    key: 'category',
    value,
    count: matches.filter((template) => template.category === value).length,
    choice: value === category ? 'only' : undefined,
    next: value === category ? '' : value,
  }));
  const shown = matches.filter((template) => category === undefined || template.category === category);
  return { shown, chips, matchCount: matches.length };
}

const FEATURES = [
  ['data', /^volumes:/m],
  ['healthCheck', /^\s+healthcheck:(?!\s*\{?\s*disable: true)/m],
  ['domain', /^[^#\n]*\bskep\.domain\b/m],
  ['backup', /^[^#\n]*\bskep\.backup\.before\b/m],
  ['schedule', /^[^#\n]*\bskep\.schedule\b/m],
] as const;

/** Returns the features that a template's Compose file sets up, in any variant. */
export function templateFeatures(template: Template): readonly (typeof FEATURES)[number][0][] {
  const text = variantSources(template).join('\n');
  return FEATURES.filter(([, pattern]) => pattern.test(text)).map(([feature]) => feature);
}
