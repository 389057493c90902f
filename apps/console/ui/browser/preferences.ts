'use client';

import { useSyncExternalStore } from 'react';

import { PREFERENCES_KEY } from './before-paint.ts';

export type ThemePreference = 'system' | 'dark' | 'light';
export type Density = 'compact' | 'comfortable';
export type LocalePreference = 'system' | 'en' | 'fr';
export type TimeStyle = 'relative' | 'local' | 'utc';

export interface Preferences {
  readonly theme: ThemePreference;
  readonly density: Density;
  readonly locale: LocalePreference;
  readonly time: TimeStyle;
  readonly singleKeys: boolean;
  readonly navigation: 'wide' | 'rail';
  /** The log index of the newest event seen in the activity feed. 0 until the feed is first opened. */
  readonly seenIndex: number;
  /** Sends browser notifications for the user's rollouts while the page is hidden. */
  readonly tellRollouts: boolean;
}

export const DEFAULT_PREFERENCES: Preferences = {
  theme: 'system',
  density: 'compact',
  locale: 'system',
  time: 'relative',
  singleKeys: true,
  navigation: 'wide',
  seenIndex: 0,
  tellRollouts: false,
};

const listeners = new Set<() => void>();
let current: Preferences | undefined;

function read(): Preferences {
  try {
    const stored: unknown = JSON.parse(localStorage.getItem(PREFERENCES_KEY) ?? '{}');
    return { ...DEFAULT_PREFERENCES, ...(stored as Partial<Preferences>) };
  } catch {
    return DEFAULT_PREFERENCES;
  }
}

export function preferences(): Preferences {
  current ??= read();
  return current;
}

export function setPreferences(change: Partial<Preferences>): void {
  current = { ...preferences(), ...change };
  try {
    localStorage.setItem(PREFERENCES_KEY, JSON.stringify(current));
  } catch {
    // Without storage, the preference still applies until the tab closes.
  }
  applyPreferences();
  for (const listener of listeners) {
    listener();
  }
}

/** Sets the document's theme and density attributes. The inline script does the same before the first paint. */
export function applyPreferences(): void {
  const { theme, density } = preferences();
  const isLight =
    theme === 'light' || (theme === 'system' && matchMedia('(prefers-color-scheme: light)').matches);
  document.documentElement.dataset['theme'] = isLight ? 'light' : 'dark';
  document.documentElement.dataset['density'] = density;
}

function subscribe(listener: () => void): () => void {
  const media = matchMedia('(prefers-color-scheme: light)');
  listeners.add(listener);
  media.addEventListener('change', applyPreferences);
  return () => {
    listeners.delete(listener);
    media.removeEventListener('change', applyPreferences);
  };
}

export function usePreferences(): Preferences {
  return useSyncExternalStore(subscribe, preferences, () => DEFAULT_PREFERENCES);
}

export type Locale = 'en' | 'fr';

/** Returns the user's chosen locale, else the first supported browser language, else English. */
export function resolveLocale(choice: LocalePreference, languages: readonly string[]): Locale {
  if (choice !== 'system') {
    return choice;
  }
  const found = languages.map((language) => language.slice(0, 2).toLowerCase());
  return found.find((language) => language === 'en' || language === 'fr') ?? 'en';
}
