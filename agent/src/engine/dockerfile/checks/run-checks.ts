import type { SwarmError } from '@skep/kernel';

import type { CheckWarning } from '../../api/build-report.ts';
import { invalid } from '../errors.ts';
import { splitAssignment } from '../flags.ts';
import type { Instruction } from '../instruction.ts';
import { DIRECTIVE } from '../syntax.ts';
import { commentsAbove, type Analysis } from './analysis.ts';
import { fileChecks } from './file-checks.ts';
import { RULES, type Findings } from './rules.ts';
import { stageChecks } from './stage-checks.ts';

const WARNINGS_MAX = 100;
/** Limits the work for findings that are skipped. */
const FINDINGS_MAX = 2000;
const MESSAGE_LENGTH_MAX = 500;
const OPTION = /^(?:(?:skip|experimental)=.*|error=(?:[01tfTF]|[tT]rue|[fF]alse|TRUE|FALSE))$/;

/** Returns the warnings by line, and the error that `error=true` turns them into. @throws SwarmError for an invalid option. */
export function runChecks(
  text: string,
  analysis: Analysis,
  ignored: readonly string[],
): { readonly warnings: readonly CheckWarning[]; readonly violation?: SwarmError } {
  const source = text.split('\n');
  const headerLength = source.findIndex((line) => !DIRECTIVE.test(line.trim()));
  const header = source.slice(0, headerLength).map((line) => line.trim().slice(1));
  // The directive is not also a comment of the first instruction.
  source.fill('', 0, headerLength);
  const override = analysis.options.buildArgs.get('BUILDKIT_DOCKERFILE_CHECK');
  const options = optionsIn(override === undefined ? header : [`check=${override}`]);
  const bad = options.find((option) => !OPTION.test(option));
  if (bad !== undefined) {
    throw invalid(
      `invalid check option "${bad}": use skip=RULE,..., skip=all or error=true, separated by ";"`,
    );
  }
  const skipped = new Map<Instruction, readonly string[]>();
  const everywhere = valuesOf(options, 'skip');
  const warnings = [fileChecks(analysis, source), stageChecks(analysis, ignored)]
    .flatMap((findings) => [...limited(findings)])
    .filter(([rule, at]) => {
      const here = skipped.get(at) ?? valuesOf(optionsIn(commentsAbove(source, at)), 'skip');
      skipped.set(at, here);
      return ![everywhere, here].some((names) => names.includes(rule) || names.includes('all'));
    })
    .slice(0, WARNINGS_MAX)
    .map(([rule, { lines }, message]) => ({
      rule,
      lines,
      description: RULES[rule],
      message: message.slice(0, MESSAGE_LENGTH_MAX),
    }))
    .sort((a, b) => a.lines[0] - b.lines[0]);
  const rules = [...new Set(warnings.map(({ rule }) => rule))].join(', ');
  return rules !== '' && /^[1t]/i.test(valuesOf(options, 'error').join(''))
    ? { warnings, violation: invalid(`lint violation found for rules: ${rules}`) }
    : { warnings };
}

function* limited(findings: Findings): Findings {
  let count = 0;
  for (const finding of findings) {
    yield finding;
    count += 1;
    if (count === FINDINGS_MAX) {
      return;
    }
  }
}

/** The `name=value` options of the first `check=` comment. Text after them is ignored. */
function optionsIn(comments: readonly string[]): readonly string[] {
  const compact = comments.map((text) =>
    text
      .trim()
      .replaceAll(/\s+/g, ' ')
      .replaceAll(/ ?([=,;]) ?/g, '$1'),
  );
  const [, options = ''] = /^check=(\S*)/im.exec(compact.join('\n')) ?? [];
  return options.split(';').filter((option) => option !== '');
}

function valuesOf(options: readonly string[], name: string): readonly string[] {
  return new Map(options.map(splitAssignment)).get(name)?.split(',') ?? [];
}
