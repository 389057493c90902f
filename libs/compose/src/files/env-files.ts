import { decodeText } from '@skep/kernel';
import type { Budget } from '@skep/kernel/budget';
import type { Finding, Report } from '../diagnostics/diagnostics.ts';
import { limitedAt } from '../diagnostics/limit-finding.ts';
import {
  UNSET_SUMMARY,
  describeUnset,
  parseEnvFile,
  unsetSubject,
  type EnvFile,
  type EnvFileOptions,
} from '../text/env-file.ts';

interface Options extends Omit<EnvFileOptions, 'file'> {
  readonly budget: Budget;
  /** Where the Compose file refers to the env file. */
  readonly at: Pick<Finding, 'path' | 'place'>;
  /** The severity of a line that cannot be parsed. */
  readonly severity: Finding['severity'];
  readonly report: Report;
}

/** Parses an env file of a stack, and reports its problems and unset variables. @throws LimitFinding */
export function readEnvFile(
  name: string,
  bytes: Uint8Array,
  { at, severity, report, ...options }: Options,
): EnvFile {
  const text = decodeText(bytes, name);
  if (!text.ok) {
    report({ severity, ...at, message: text.error.message });
  }
  const file = limitedAt(at, () => {
    // A file that is not text has a cost too.
    options.budget.spend(text.ok ? 0 : bytes.length);
    return parseEnvFile(text.ok ? text.value : '', { ...options, file: name });
  });
  for (const { line, message } of file.problems.slice(0, 10)) {
    report({ severity, ...at, message: `${name}, line ${String(line)}: ${message}` });
  }
  for (const unset of file.unset) {
    const group = { summary: UNSET_SUMMARY, subject: unsetSubject(name, unset) };
    report({ severity: 'warning', ...at, isDangerous: true, group, message: describeUnset(name, [unset]) });
  }
  return file;
}
