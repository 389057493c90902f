import { join, relative } from 'node:path';

import { failedOutcome, mergeOutcomes, type Outcome } from './outcome.ts';

interface PlaywrightTest {
  readonly status: 'expected' | 'unexpected' | 'flaky' | 'skipped';
  readonly results: readonly {
    readonly duration: number;
    readonly errors: readonly { readonly message: string }[];
    readonly attachments: readonly { readonly name: string; readonly path?: string }[];
  }[];
}

interface PlaywrightSpec {
  readonly title: string;
  readonly file: string;
  readonly line: number;
  readonly tests: readonly PlaywrightTest[];
}

interface PlaywrightSuite {
  readonly suites?: readonly PlaywrightSuite[];
  readonly specs?: readonly PlaywrightSpec[];
}

/** The parts of Playwright's JSON report that the gate reads. */
export interface PlaywrightReport extends PlaywrightSuite {
  readonly config: { readonly rootDir: string };
  readonly errors: readonly { readonly message: string }[];
}

type ReadFile = (path: string) => string;

const PAGE_CHARS = 900;

function specsOf({ suites = [], specs = [] }: PlaywrightSuite): readonly PlaywrightSpec[] {
  return [...specs, ...suites.flatMap(specsOf)];
}

/** Counts a report. A test that passed only on a retry is a failure. File names become relative to `root`. */
export function playwrightOutcome(
  name: string,
  root: string,
  report: PlaywrightReport,
  readFile: ReadFile,
): Outcome {
  const byFile = Map.groupBy(specsOf(report), ({ file }) =>
    relative(root, join(report.config.rootDir, file)),
  );
  return mergeOutcomes([
    ...[...byFile].flatMap(([file, specs]) => {
      const results = specs.flatMap(({ tests }) => tests).flatMap((test) => test.results);
      const seconds = results.reduce((sum, { duration }) => sum + duration, 0) / 1000;
      return [
        { fileTimes: [{ file, seconds }] },
        ...specs.flatMap((spec) => spec.tests.map((test) => testOutcome(file, spec, test, readFile))),
      ];
    }),
    ...report.errors.map(({ message }) => failedOutcome(`${name} > unhandled error`, message)),
  ]);
}

/** Returns the start of the page's main content at the time of a failure. A CI log has no screenshots. */
function pageContent(test: PlaywrightTest, readFile: ReadFile): readonly string[] {
  const attachments = test.results.flatMap((result) => result.attachments);
  const path = attachments.find(({ name }) => name === 'error-context')?.path;
  const main = path === undefined ? null : /^ *- main\b[^]*?(?=^```)/m.exec(readFile(path));
  return main === null ? [] : ['The page showed:', main[0].trimEnd().slice(0, PAGE_CHARS)];
}

function testOutcome(
  file: string,
  { title, line }: PlaywrightSpec,
  test: PlaywrightTest,
  readFile: ReadFile,
): Partial<Outcome> {
  switch (test.status) {
    case 'expected':
      return { passed: 1 };
    case 'skipped':
      return { skipped: [{ file, name: title }] };
    case 'flaky':
    case 'unexpected': {
      const messages = test.results.flatMap(({ errors }) => errors.map(({ message }) => message));
      return failedOutcome(
        `${file}:${line} > ${title}`,
        [...messages, ...pageContent(test, readFile)].join('\n'),
      );
    }
  }
}
