import { createParamDecorator, type ExecutionContext } from '@nestjs/common';
import type { Request } from 'express';

import type { Reader } from '@skep/reasons';
import { LANGUAGES, languageOfHeader, type Language } from '@skep/reasons/languages';

/** Whoever reads what a manager writes: with times in UTC, for nobody knows their clock. */
export function readerFor(language: Language): Reader {
  return {
    texts: LANGUAGES[language],
    time: (atMs) => `${new Date(atMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`,
  };
}

/** Who reads the answer, in the language that they ask for. */
export const Reads = createParamDecorator((_: unknown, context: ExecutionContext): Reader => {
  const { headers } = context.switchToHttp().getRequest<Request>();
  return readerFor(languageOfHeader(headers['accept-language']));
});
