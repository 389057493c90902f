import type { LogsPage } from '@skep/contract';

/** What one task's stub observed, keyed by a file path or by a name such as `arguments` or `ids`. */
export type TaskReport = ReadonlyMap<string, string>;

/** Parses the reports from a stack's logs, by task ID. Omits incomplete reports. */
export function parseReports({ lines }: LogsPage): ReadonlyMap<string, TaskReport> {
  const reports = new Map<string, Map<string, string>>();
  const done = new Set<string>();
  for (const { taskId, text } of lines) {
    const [tag, key = '', data = ''] = text.trim().split(' ');
    if (tag === 'sees-all') {
      done.add(taskId);
    } else if (tag === 'sees') {
      const report = reports.get(taskId) ?? new Map<string, string>();
      reports.set(taskId, report.set(key, Buffer.from(data, 'base64').toString()));
    }
  }
  return new Map([...reports].filter(([taskId]) => done.has(taskId)));
}
