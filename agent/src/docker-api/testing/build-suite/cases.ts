import { readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';

const TESTDATA = join(import.meta.dirname, 'testdata');

/** One invocation of buildx. docs/internals/docker-comparison.md describes the directives that set these fields. */
export interface CaseBuild {
  readonly dockerfile: string;
  /** Docker builds this instead, if its frontend is too old for `dockerfile`. */
  readonly equivalent: string | undefined;
  readonly setup: string;
  readonly args: string;
  readonly context: string;
  /** A regular expression for the error message, if the build must fail. */
  readonly error: string | undefined;
  readonly prunesFirst: boolean;
}

export interface BuildCase {
  readonly name: string;
  readonly builds: readonly CaseBuild[];
}

export interface CaseGroup {
  readonly name: string;
  readonly recordPath: string;
  readonly cases: readonly BuildCase[];
}

export function readCaseGroups(): readonly CaseGroup[] {
  return readdirSync(TESTDATA)
    .filter((file) => file.endsWith('.cases'))
    .map((file) => {
      const name = basename(file, '.cases');
      const cases = readFileSync(join(TESTDATA, file), 'utf8').split(/^=== /m).slice(1).map(parseCase);
      if (new Set(cases.map((one) => one.name)).size !== cases.length) {
        throw new Error(`${file} has two cases with the same name`);
      }
      return { name, recordPath: join(TESTDATA, `${name}.docker.yaml`), cases };
    });
}

/** Whether the case clears the build cache, so that no other case may run at the same time. */
export function isExclusive({ builds }: BuildCase): boolean {
  return builds.some((build) => build.prunesFirst);
}

function parseCase(text: string): BuildCase {
  const [name = '', ...lines] = text.trimEnd().split('\n');
  const builds: CaseBuild[] = [];
  for (const section of `${lines.join('\n')}\n`.split(/^@rebuild\n/m)) {
    builds.push(parseBuild(section, builds.at(-1)));
  }
  return { name, builds };
}

function parseBuild(text: string, previous: CaseBuild | undefined): CaseBuild {
  const directive = /^@(sh|args|context|error|prune)(?: (.*))?\n/gm;
  const values = (name: string): string[] =>
    [...text.matchAll(directive)].filter((match) => match[1] === name).map((match) => match[2] ?? '');
  const [dockerfile = '', equivalent] = text.replace(directive, '').split(/^@equivalent\n/m);
  const unknown = /^@.*/m.exec(dockerfile + (equivalent ?? ''));
  if (unknown !== null) {
    throw new Error(`unknown directive in a build case: ${unknown[0]}`);
  }
  return {
    ...(dockerfile === '' && previous !== undefined ? previous : { dockerfile, equivalent }),
    setup: values('sh').join('\n'),
    args: values('args')[0] ?? previous?.args ?? '',
    context: values('context')[0] ?? previous?.context ?? '.',
    error: values('error')[0],
    prunesFirst: values('prune').length > 0,
  };
}
