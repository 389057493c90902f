import type { Reader } from '@skep/reasons';
import { LANGUAGES, languageOfEnvironment, type Language } from '@skep/reasons/languages';

const DAY_MS = 86_400_000;

type Environment = Readonly<Record<string, string | undefined>>;

/** Returns the user's language, in which messages are requested from a manager. */
export function terminalLanguage(environment: Environment = process.env): Language {
  return languageOfEnvironment(environment);
}

/** Requests the manager's explanations in the user's language. */
export function languageHeader(): Record<string, string> {
  return { 'accept-language': terminalLanguage() };
}

/** Returns the user's locale for diagnostics. Times are local, and include the date when older than a day. */
export function terminalReader(nowMs: number, environment: Environment = process.env): Reader {
  const language = terminalLanguage(environment);
  return {
    texts: LANGUAGES[language],
    time: (atMs) =>
      new Intl.DateTimeFormat(language, {
        timeStyle: 'short',
        hourCycle: 'h23',
        ...(Math.abs(nowMs - atMs) > DAY_MS ? { dateStyle: 'medium' } : {}),
      }).format(atMs),
  };
}
