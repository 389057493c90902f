'use client';

import { createContext, useContext, useEffect, useState, type ReactNode } from 'react';
import { IntlProvider } from 'use-intl';

import type { Texts } from '@skep/reasons';

import { preferences, resolveLocale, usePreferences, type Locale } from '../ui/browser/preferences.ts';
import type { Messages } from './messages.ts';

interface Catalogue {
  readonly messages: Messages;
  readonly reasons: Texts;
}

const LOADERS: Readonly<Record<Locale, () => Promise<Catalogue>>> = {
  en: () => import('./en.ts'),
  fr: () => import('./fr.ts'),
};

// The download starts before hydration. `Localised` repeats the import and reports a failure.
if (typeof window !== 'undefined') {
  LOADERS[resolveLocale(preferences().locale, navigator.languages)]().catch(() => undefined);
}

interface Loaded extends Catalogue {
  readonly locale: Locale;
}

const ReasonsContext = createContext<Texts | undefined>(undefined);

/** Returns the texts of `@skep/reasons` in the user's language. */
export function useReasonTexts(): Texts {
  const texts = useContext(ReasonsContext);
  if (texts === undefined) {
    throw new Error('useReasonTexts needs a Localised above it');
  }
  return texts;
}

function reportMissing(error: { readonly message: string }): void {
  if (process.env.NODE_ENV !== 'production') {
    throw new Error(error.message);
  }
}

/**
 * Provides the translations. It loads only the active catalogue, and keeps the previous one until the new one has
 * loaded.
 */
export function Localised({
  children,
  fallback,
}: {
  readonly children: ReactNode;
  readonly fallback: ReactNode;
}) {
  const { locale: choice, time } = usePreferences();
  const [loaded, setLoaded] = useState<Loaded>();

  useEffect(() => {
    let isCurrent = true;
    const locale = resolveLocale(choice, navigator.languages);
    void LOADERS[locale]().then(({ messages, reasons }) => {
      if (isCurrent) {
        document.documentElement.lang = locale;
        setLoaded({ locale, messages, reasons });
      }
    });
    return () => {
      isCurrent = false;
    };
  }, [choice]);

  if (loaded === undefined) {
    return fallback;
  }
  return (
    <IntlProvider
      locale={loaded.locale}
      messages={loaded.messages}
      timeZone={time === 'utc' ? 'UTC' : Intl.DateTimeFormat().resolvedOptions().timeZone}
      onError={reportMissing}
    >
      <ReasonsContext value={loaded.reasons}>{children}</ReasonsContext>
    </IntlProvider>
  );
}
