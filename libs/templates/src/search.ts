import type { TemplateCategory } from '@skep/model/template-categories';

import type { Template } from './template.ts';

interface TemplateFilter {
  readonly query?: string | undefined;
  readonly category?: TemplateCategory | undefined;
}

function normalize(text: string): string {
  return text.normalize('NFKD').replace(/\p{M}/gu, '').replaceAll('’', "'").toLowerCase();
}

/** Returns 0 for an exact name, 1 for a match in the name or title, 2 for any other match, and -1 for none. */
function rankOf(template: Template, words: readonly string[]): number {
  const { name, title, category, keywords = [], about } = template;
  const matches = (texts: readonly string[]): boolean => {
    const text = normalize(texts.join(' '));
    return words.every((word) => text.includes(word));
  };
  return [
    normalize(name).split('/').at(-1) === words.join(' '),
    matches([name, title]),
    matches([name, title, category, ...keywords, about.en, about.fr]),
  ].indexOf(true);
}

/**
 * Returns the templates that contain every word of the query, ignoring case and accents. Matches in the name come
 * first, and the order is otherwise unchanged.
 */
export function searchTemplates<T extends Template>(
  templates: readonly T[],
  { query = '', category }: TemplateFilter,
): T[] {
  const words = normalize(query).match(/\S+/g) ?? [];
  return templates
    .filter((template) => category === undefined || template.category === category)
    .map((template) => ({ template, rank: rankOf(template, words) }))
    .filter(({ rank }) => rank >= 0)
    .sort((a, b) => a.rank - b.rank)
    .map(({ template }) => template);
}
