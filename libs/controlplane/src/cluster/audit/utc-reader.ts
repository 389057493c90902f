import type { Reader } from '@skep/reasons';
import { LANGUAGES, type Language } from '@skep/reasons/languages';

/** Returns the reader for text that a manager writes. Times are in UTC, because the time zone of the user is unknown. */
export function readerFor(language: Language): Reader {
  return {
    texts: LANGUAGES[language],
    time: (atMs) => `${new Date(atMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`,
  };
}
