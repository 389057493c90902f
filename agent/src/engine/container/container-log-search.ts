import type { LogSearchApi } from '../api/log-scan.ts';
import { SearchThread } from './logs/search/search-thread.ts';
import { movedLogPath } from './moved-logs.ts';

/** `pathOf` resolves a container to its stored log, once that has the output up to now. */
export function createLogSearch(pathOf: (container: string) => Promise<string>): LogSearchApi {
  const thread = new SearchThread();
  return {
    scan: async (log, query) =>
      thread.openScan('directory' in log ? movedLogPath(log.directory) : await pathOf(log.container), query),
    match: (texts, filter, signal) => thread.run({ kind: 'match', texts, filter }, signal),
  };
}
