import { en } from './en.ts';
import { fr } from './fr.ts';
import type { Texts } from './texts.ts';

export type Language = 'en' | 'fr';

/** Getters, so that a bundled program loads only the languages that it uses. */
export const LANGUAGES: Readonly<Record<Language, Texts>> = {
  get en() {
    return en;
  },
  get fr() {
    return fr;
  },
};

function languageOf(tag: string): Language | undefined {
  const [language = ''] = tag
    .trim()
    .toLowerCase()
    .split(/[-_.@]/, 1);
  return language === 'en' || language === 'fr' ? language : undefined;
}

/** Returns the best supported language of an `Accept-Language` header. */
export function languageOfHeader(header: string | undefined): Language {
  const accepted = (header ?? '').split(',').flatMap((part) => {
    const [tag = '', ...parameters] = part.split(';');
    const quality = parameters.map((each) => /^\s*q=([\d.]+)\s*$/.exec(each)?.[1]).find(Boolean);
    const language = languageOf(tag);
    const weight = quality === undefined ? 1 : Number(quality);
    return language === undefined || !(weight > 0) ? [] : [{ language, weight }];
  });
  return accepted.toSorted((a, b) => b.weight - a.weight)[0]?.language ?? 'en';
}

/** Returns the language of the first of LC_ALL, LC_MESSAGES and LANG that is set. */
export function languageOfEnvironment(environment: Readonly<Record<string, string | undefined>>): Language {
  const locale = [environment['LC_ALL'], environment['LC_MESSAGES'], environment['LANG']].find(
    (value) => value !== undefined && value !== '',
  );
  return languageOf(locale ?? '') ?? 'en';
}
