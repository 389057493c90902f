import { fstatSync, writeSync } from 'node:fs';

import type { LoggerService } from '@nestjs/common';
import { isJournal, journalLine, logFile } from '@skep/kernel';
import { destination, pino, type Logger } from 'pino';

/** Fields that are redacted, also in nested objects. */
const REDACTED = [
  'password',
  'token',
  'data',
  'secret',
  'cookie',
  'authorization',
  'keyPem',
  'source',
  'variables',
];

/** Creates a logger that writes JSON lines to stderr, or readable lines with a priority if stderr is the journal. */
export function createLogger(level: string): Logger {
  const output = fstatSync(2).isFile() ? logFile((bytes) => writeSync(2, bytes)) : destination(2);
  const journal = { write: (line: string) => output.write(journalLine(line)) };
  return pino(
    {
      level,
      base: { component: 'manager' },
      redact: {
        paths: REDACTED.flatMap((key) => [key, `*.${key}`, `*.*.${key}`, `*.*.*.${key}`]),
        censor: '[redacted]',
      },
    },
    isJournal(process.env['JOURNAL_STREAM'], fstatSync(2)) ? journal : output,
  );
}

/** Adapts Nest's logger to pino. Start-up messages are logged at the debug level. */
export class NestLogger implements LoggerService {
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger.child({ component: 'nest' });
  }

  log(message: unknown): void {
    this.#logger.debug({ detail: message }, 'HTTP framework message');
  }

  warn(message: unknown): void {
    this.#logger.warn({ detail: message }, 'HTTP framework warning');
  }

  error(message: unknown, stack?: unknown): void {
    this.#logger.error({ detail: message, stack }, 'HTTP framework error');
  }
}
