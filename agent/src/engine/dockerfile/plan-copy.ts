import { posix } from 'node:path';
import { unescape as percentDecode } from 'node:querystring';

import { hasWildcard } from '@skep/buildkit/patterns';

import type { Input, Selection, Source } from './build-plan.ts';
import { invalid } from './errors.ts';
import { expandText } from './expand-word.ts';
import { parseModeChange } from './file-mode.ts';
import { flagValue } from './flags.ts';
import type { Instruction } from './instruction.ts';
import { totalLength } from './plan-budget.ts';
import type { PlannedStep, StepScope } from './step-scope.ts';

const GIT_URL = /^(?:git:\/\/|ssh:\/\/|\w[\w.-]*@[\w.-]+:|https?:\/\/[^#?]*\.git(?:[#?]|$))/;
const CHECKSUM = /^(?:sha256:[0-9a-f]{64}|sha384:[0-9a-f]{96}|sha512:[0-9a-f]{128})$/;
const UNPACKED: Readonly<Record<string, readonly Input['kind'][]>> = {
  '': ['files'],
  true: ['files', 'url'],
};

/** Plans COPY or ADD. @throws SwarmError `invalid_argument` */
export async function planCopy(instruction: Instruction, scope: StepScope): Promise<PlannedStep> {
  const { keyword, args, flags, heredocs } = instruction;
  const from = flagValue(flags, 'from');
  if (from.includes('$')) {
    throw invalid(
      'variable expansion is not supported for --from, define a new stage with FROM using ARG from global scope as a workaround',
    );
  }
  const source = await scope.resolve(from);
  const paths = args
    .slice(0, -1)
    .filter((word) => heredocs.length === 0 || !/^\d*<</.test(word))
    .map(scope.expand);
  const inputs = [
    ...paths.map((path) => inputOf(path, source, instruction, scope)),
    ...heredocs.map(({ name, content, isQuoted }): Input => ({
      kind: 'heredoc',
      name: fileName(name),
      content: isQuoted ? content : expandText(content, scope.variables, scope.budget),
    })),
  ];
  checkChecksum(scope.expand(flagValue(flags, 'checksum')), inputs);
  const chmod = scope.expand(flagValue(flags, 'chmod'));
  if (chmod !== '') {
    parseModeChange(chmod);
  }
  const written = scope.expand(args.at(-1) ?? '');
  const slash = /(?:^|\/)\.?$/.test(written) ? '/' : '';
  const chown = scope.expand(flagValue(flags, 'chown'));
  const shown = [
    ...Object.entries({ chown, chmod }).flatMap(([name, value]) =>
      value === '' ? [] : [`--${name}=${value}`],
    ),
    ...paths.map(withoutCredentials),
    ...heredocs.map(({ name }) => `<<${name}`),
  ];
  return {
    operation: {
      kind: 'copy',
      destination: `${posix.resolve('/', scope.config.workingDir, written)}${slash}`,
      chown,
      chmod,
      unpack: (keyword === 'ADD' ? UNPACKED[flagValue(flags, 'unpack')] : undefined) ?? [],
    },
    inputs,
    createdBy: `${keyword} ${shown.join(' ')} ${written} # buildkit`,
  };
}

function inputOf(path: string, source: Source, { keyword, flags }: Instruction, scope: StepScope): Input {
  const isGit = GIT_URL.test(path);
  const exclude = (flags.get('exclude') ?? []).map(scope.expand);
  // The patterns are later matched against each file name.
  scope.budget.steps.spend(8 * totalLength(exclude));
  if (!isGit && !/^https?:\/\//.test(path)) {
    const selection = flagValue(flags, 'parents') === 'true' ? withParents(path) : plain(path);
    return { kind: 'files', source, selection: { ...selection, exclude } };
  }
  if (keyword === 'COPY') {
    throw invalid(`source can't be a ${isGit ? 'git ref' : 'URL'} for COPY`);
  }
  const checksum = scope.expand(flagValue(flags, 'checksum'));
  return isGit
    ? { kind: 'git', url: path, keepsGitDir: flagValue(flags, 'keep-git-dir') === 'true', checksum, exclude }
    : { kind: 'url', url: path, name: fileName(percentDecode(URL.parse(path)?.pathname ?? '')), checksum };
}

function plain(path: string): Omit<Selection, 'exclude'> {
  return { path: posix.resolve('/', path), hasWildcards: hasWildcard(path) };
}

/** Only the directories after `/./` are kept. */
function withParents(path: string): Omit<Selection, 'exclude'> {
  const pivot = path.indexOf('/./');
  return {
    ...plain(path.slice(0, pivot + 1)),
    nested: posix.resolve('/', path.slice(pivot + 1)).slice(1),
  };
}

function fileName(path: string): string {
  return posix.basename(posix.resolve('/', path)) || '__unnamed__';
}

function checkChecksum(checksum: string, inputs: readonly Input[]): void {
  if (checksum === '') {
    return;
  }
  if (inputs.length > 1) {
    throw invalid("checksum can't be specified for multiple sources");
  }
  const kind = inputs[0]?.kind;
  if (kind !== 'url' && kind !== 'git') {
    throw invalid("checksum can't be specified for non-HTTP sources, except git repositories");
  }
  if (!(kind === 'url' ? CHECKSUM : /^[0-9a-f]{4,64}$/).test(checksum)) {
    const expected = kind === 'url' ? 'sha256: and 64 hexadecimal digits' : 'a commit id';
    throw invalid(`invalid checksum digest format: "${checksum}" must be ${expected}`);
  }
}

/** Hides the user and password of URLs in text that is shown or stored in the image. */
export function withoutCredentials(text: string): string {
  return text.replaceAll(/(https?:\/\/)[^\s/@]+@/g, '$1xxxxx@');
}
