import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';

import type { Reporter, SerializedError, TestModule } from 'vitest/node';

import type { FileReport, VitestReport } from './vitest-outcome.ts';

/**
 * Writes a {@link VitestReport} to the file that SKEP_TEST_REPORT names. Vitest's own JSON report omits diffs, errors of
 * hooks and unhandled errors.
 */
export default class GateReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    const report: VitestReport = { files: modules.map(reportFile), errors: unhandled.map(describeError) };
    writeFileSync(process.env['SKEP_TEST_REPORT'] ?? 'report.json', JSON.stringify(report));
  }
}

function reportFile(module: TestModule): FileReport {
  return {
    file: relative(process.cwd(), module.moduleId),
    seconds: module.diagnostic().duration / 1000,
    isFinished: !['pending', 'queued'].includes(module.state()),
    errors: [module, ...module.children.allSuites()].flatMap((suite) => suite.errors().map(describeError)),
    tests: [...module.children.allTests()].map((test) => ({
      name: test.fullName,
      state: test.result().state,
      errors: (test.result().errors ?? []).map(describeError),
    })),
  };
}

function describeError({ message, stack = message, diff, cause }: SerializedError): string {
  const text =
    typeof diff === 'string' ? stack.replace(/^\s+at |$(?![^])/m, (at) => `\n${diff}\n${at}`) : stack;
  const isError = typeof cause === 'object' && (cause as unknown) !== null && 'message' in cause;
  return isError ? `${text}\nCaused by: ${describeError(cause)}` : text;
}
