import { createParamDecorator, type ExecutionContext } from '@nestjs/common';
import type { Request } from 'express';

import { readerFor } from '@skep/controlplane';
import type { Reader } from '@skep/reasons';
import { languageOfHeader } from '@skep/reasons/languages';

/** Parameter decorator that injects the message formatter for the request's Accept-Language. */
export const Localized = createParamDecorator((_: unknown, context: ExecutionContext): Reader => {
  const { headers } = context.switchToHttp().getRequest<Request>();
  return readerFor(languageOfHeader(headers['accept-language']));
});
