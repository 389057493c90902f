import { COMPOSE_FILE_NAMES, type TemplateResult } from '@skep/compose';
import type { TemplateRepositoryView } from '@skep/contract';
import { decodeText, formatBytes, isSwarmError } from '@skep/kernel';
import { ObjectName } from '@skep/model';

import type { GitEntry } from './git/cat-file.ts';

const TEMPLATES_MAX = 100;
const PROBLEMS_MAX = 100;
const FILE_BYTES_MAX = 128 * 1024;
/** The templates of all repositories are sent in one response. */
const TOTAL_BYTES_MAX = 1024 * 1024;

export type TemplateList = Pick<TemplateRepositoryView, 'templates' | 'problems'>;

/** The files of one commit, by path from the repository root. */
export interface TemplateTree {
  /** Lists the files below a directory. */
  paths(directory: string): Promise<readonly string[]>;
  /** Like `read`, but without the data. */
  stat(paths: readonly string[]): Promise<ReadonlyMap<string, GitEntry>>;
  read(paths: readonly string[]): Promise<ReadonlyMap<string, GitEntry>>;
}

interface Candidate {
  readonly name: string;
  readonly file: string;
}

export type TemplateFile = Candidate & ({ readonly text: string } | { readonly problem: string });

/** Selects `NAME.yaml`, `NAME.yml` and the Compose file in each directory `NAME`. Hidden names are skipped. */
function candidatesOf(paths: readonly string[], directory: string): Candidate[] {
  const prefix = directory === '' ? '' : `${directory}/`;
  const relative = new Set(
    paths.filter((path) => path.startsWith(prefix)).map((path) => path.slice(prefix.length)),
  );
  const composeFileOf = (name: string): string | undefined =>
    COMPOSE_FILE_NAMES.map((file) => `${name}/${file}`).find((path) => relative.has(path));
  return [...relative]
    .flatMap((path) => {
      const [first = '', second] = path.split('/');
      const name = second === undefined ? /^(.+)\.ya?ml$/s.exec(first)?.[1] : first;
      const isTemplate = second === undefined || composeFileOf(first) === path;
      return name === undefined || name.startsWith('.') || !isTemplate ? [] : [{ name, file: prefix + path }];
    })
    .sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
}

function nameProblem({ name }: Candidate, accepted: readonly Candidate[]): string | undefined {
  const issue = ObjectName.safeParse(name).error?.issues[0];
  if (issue !== undefined) {
    return `invalid template name "${name.slice(0, 80)}": ${issue.message}`;
  }
  const other = accepted.find((each) => each.name === name);
  if (other !== undefined) {
    return `${other.file} has the same template name; rename one of them`;
  }
  return accepted.length >= TEMPLATES_MAX
    ? `a repository can have at most ${String(TEMPLATES_MAX)} templates; add the others from another directory`
    : undefined;
}

function sizeProblem(entry: GitEntry | undefined, bytesBefore: number): string | undefined {
  if (entry?.type !== 'file') {
    return 'this symbolic link does not point to a file in the repository';
  }
  if (entry.size > FILE_BYTES_MAX) {
    return `the file is ${formatBytes(entry.size)}, but the limit is ${formatBytes(FILE_BYTES_MAX)}`;
  }
  return bytesBefore + entry.size > TOTAL_BYTES_MAX
    ? `the templates of a repository are limited to ${formatBytes(TOTAL_BYTES_MAX)} in total; add the others from another directory`
    : undefined;
}

/** Reads the template files in a directory. A file that is invalid or exceeds a limit does not affect the others. */
export async function readTemplateFiles(tree: TemplateTree, directory: string): Promise<TemplateFile[]> {
  const rejected: TemplateFile[] = [];
  const select = (
    candidates: readonly Candidate[],
    problemOf: (candidate: Candidate, accepted: readonly Candidate[]) => string | undefined,
  ): Candidate[] => {
    const accepted: Candidate[] = [];
    for (const candidate of candidates) {
      const problem = problemOf(candidate, accepted);
      if (problem === undefined) {
        accepted.push(candidate);
      } else if (rejected.length < PROBLEMS_MAX) {
        rejected.push({ ...candidate, problem });
      }
    }
    return accepted;
  };
  const named = select(candidatesOf(await tree.paths(directory), directory), nameProblem);
  const sizes = await tree.stat(named.map(({ file }) => file));
  const addSize = (sum: number, { file }: Candidate): number => {
    const entry = sizes.get(file);
    return sum + (entry?.type === 'file' ? entry.size : 0);
  };
  const small = select(named, ({ file }, accepted) =>
    sizeProblem(sizes.get(file), accepted.reduce(addSize, 0)),
  );
  const entries = await tree.read(small.map(({ file }) => file));
  const read = small.map((candidate): TemplateFile => {
    const entry = entries.get(candidate.file);
    const text = decodeText(entry?.type === 'file' ? entry.data : new Uint8Array(), 'the file');
    return text.ok ? { ...candidate, text: text.value } : { ...candidate, problem: text.error.message };
  });
  return [...read, ...rejected];
}

/** Parses the files one at a time, so that they do not fill the queue of the parser. */
export async function parseTemplateFiles(
  files: readonly TemplateFile[],
  parse: (name: string, text: string) => Promise<TemplateResult>,
): Promise<TemplateList> {
  const list: TemplateList = { templates: [], problems: [] };
  for (const each of files) {
    const result =
      'problem' in each
        ? each
        : await parse(each.name, each.text).catch((error: unknown) => {
            if (!isSwarmError(error, 'too_large')) {
              throw error;
            }
            return { problem: error.message };
          });
    if ('problem' in result) {
      list.problems.push({ file: each.file, message: result.problem.slice(0, 1000) });
    } else {
      list.templates.push(result.template);
    }
  }
  return list;
}
