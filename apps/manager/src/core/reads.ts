import { createParamDecorator, type ExecutionContext } from '@nestjs/common';
import type { Request } from 'express';

import { readerFor } from '@skep/controlplane';
import type { Reader } from '@skep/reasons';
import { languageOfHeader } from '@skep/reasons/languages';

/** Who reads the answer, in the language that they ask for. */
export const Reads = createParamDecorator((_: unknown, context: ExecutionContext): Reader => {
  const { headers } = context.switchToHttp().getRequest<Request>();
  return readerFor(languageOfHeader(headers['accept-language']));
});
