import type { LogsPage } from '@skep/contract';

/** What one task's stub observed, keyed by a file path or by a name such as `arguments` or `ids`. */
export type Sights = ReadonlyMap<string, string>;

/** Parses the reports from a stack's logs, by task ID. Omits incomplete reports. */
export function sightsOf({ lines }: LogsPage): ReadonlyMap<string, Sights> {
  const told = new Map<string, Map<string, string>>();
  const done = new Set<string>();
  for (const { taskId, text } of lines) {
    const [word, about = '', data = ''] = text.trim().split(' ');
    if (word === 'sees-all') {
      done.add(taskId);
    } else if (word === 'sees') {
      const own = told.get(taskId) ?? new Map<string, string>();
      told.set(taskId, own.set(about, Buffer.from(data, 'base64').toString()));
    }
  }
  return new Map([...told].filter(([taskId]) => done.has(taskId)));
}
