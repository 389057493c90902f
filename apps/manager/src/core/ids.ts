import { Inject, Injectable } from '@nestjs/common';
import { newObjectId, type RandomBytes } from '@skep/kernel';
import type { ControlEnv } from '@skep/orchestrator/core/commands/env';

import { RANDOM_BYTES } from './tokens.ts';

@Injectable()
export class Ids implements ControlEnv {
  constructor(@Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes) {}

  readonly newId = (): string => newObjectId(this.randomBytes);
}
