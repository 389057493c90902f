import type { Logger } from 'pino';

const ignore = (): void => undefined;

const levels = { trace: ignore, debug: ignore, info: ignore, warn: ignore, error: ignore, fatal: ignore };

/** Discards logs. The checkers observe the state directly. */
export const silentLog = { ...levels, child: () => silentLog } as unknown as Logger;
