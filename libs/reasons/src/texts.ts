import type { en } from './en.ts';

type Widen<T> = { readonly [K in keyof T]: string };

/** All texts of one language. English is the reference. */
export type Texts = { readonly [K in keyof typeof en]: Widen<(typeof en)[K]> };

export type MessageKey = keyof Texts['problems'];

const PLACEHOLDER = /\{(\w+)\}/g;

export function placeholdersOf(text: string): string[] {
  return [...text.matchAll(PLACEHOLDER)].map(([, name = '']) => name);
}

export type Params = Readonly<Record<string, string | undefined>>;

/** Fills a template's placeholders. Returns undefined if any value is missing or empty. */
export function fill(text: string, params: Params): string | undefined {
  const isComplete = placeholdersOf(text).every((name) => params[name] !== undefined && params[name] !== '');
  return isComplete ? text.replace(PLACEHOLDER, (_, name: string) => params[name] ?? '') : undefined;
}
