import { defined } from '@skep/kernel';
import type { StackTemplate } from '@skep/model';

import { toDiagnostic, type Diagnostic, type Finding } from '../diagnostics/diagnostics.ts';
import { LimitFinding } from '../diagnostics/limit-finding.ts';
import { parseStack } from '../parse-stack.ts';
import { variablesIn } from '../text/substitute.ts';
import { childOf, locationAt } from '../tree/tree.ts';
import { YamlText } from '../tree/yaml-text.ts';
import { templateBlock } from './template-block.ts';
import { parametersOf } from './template-parameters.ts';

const BLOCK = 'x-template';
const PARAMETERS_MAX = 100;
const RELATIVE_PATH = /[\s"'[-]\.{1,2}[/:]/;

export type TemplateResult = { readonly template: StackTemplate } | { readonly problem: string };

/** Converts a Compose file to a template, or returns its first error. `name` is `REPOSITORY/NAME`. */
export function parseTemplate(name: string, text: string): TemplateResult {
  try {
    const result = readTemplate(name, text.replaceAll('\r\n', '\n'));
    const problem = 'template' in result ? deployProblem(result.template) : undefined;
    return problem === undefined ? result : { problem };
  } catch (error) {
    if (error instanceof LimitFinding && error.finding.place !== undefined) {
      return { problem: describe(toDiagnostic(error.finding, error.finding.place)) };
    }
    if (error instanceof RangeError) {
      return { problem: 'the Compose file is too large or too deeply nested' };
    }
    throw error;
  }
}

function readTemplate(name: string, source: string): TemplateResult {
  const yaml = new YamlText(source);
  const findings = yaml.syntaxErrors();
  const report = (finding: Finding): void => void findings.push(finding);
  const documents = findings.length === 0 ? yaml.trees(report) : [];
  const root = documents.find((document) => childOf(document, BLOCK) !== undefined);
  const tree = childOf(root, BLOCK);
  const block = (tree && templateBlock({ tree, path: [BLOCK] }, report)) ?? {};
  const { title = '', description, category = 'other', parameters = [], ...rest } = block;
  const questions = parametersOf(documents, parameters, report);
  const error = findings.find(({ severity }) => severity === 'error');
  if (error !== undefined) {
    const location = error.place ?? (root && locationAt(root, error.path, error.atKey)) ?? yaml.start();
    return { problem: describe(toDiagnostic(error, location)) };
  }
  if (
    !documents.some(
      (document) => (childOf(document, 'services') ?? childOf(document, 'include')) !== undefined,
    )
  ) {
    return { problem: 'this is not a Compose file: it has no services' };
  }
  if (questions.length > PARAMETERS_MAX) {
    return { problem: `a template can have at most ${String(PARAMETERS_MAX)} variables` };
  }
  const about = description ?? { en: '', fr: '' };
  const shown = title === '' ? name.slice(name.indexOf('/') + 1) : title;
  return { template: defined({ name, title: shown, about, category, ...rest, questions, source }) };
}

/** Parses the template like a deploy with the default values, and returns why that fails. */
function deployProblem({ source, questions }: StackTemplate): string | undefined {
  const unknown = questions.filter(
    ({ fallback, isOptional }) => fallback === undefined && isOptional !== true,
  );
  const variables = Object.fromEntries([
    ...questions.flatMap(({ name, fallback }) => (fallback === undefined ? [] : [[name, fallback] as const])),
    ...unknown.map(({ name, example }, index) => [name, example ?? String(index + 1)] as const),
  ]);
  const { diagnostics, missing } = parseStack({ name: 'stack', text: source, variables, files: {} });
  const build = diagnostics.find(({ code }) => code === 'not_built');
  if (build !== undefined) {
    return describe({ ...build, message: 'a template cannot build images; push the image and remove build' });
  }
  // An error on a line with an unknown value can be caused by the sample that replaces it.
  const lines = source.split('\n');
  const hasSample = ({ line }: Diagnostic): boolean =>
    variablesIn(lines[line - 1] ?? '').some((used) => unknown.some(({ name }) => name === used));
  const errors = diagnostics.filter((each) => each.severity === 'error' && !hasSample(each));
  const [withFile] = missing.flatMap((path) => {
    const file = path.replace(/\/$/, '');
    const message = `a template is a single file and cannot read "${file}"; put its content in the Compose file, or use a named volume for data`;
    return errors.filter((each) => each.message.includes(file)).map((each) => ({ ...each, message }));
  });
  const error = withFile ?? errors[0];
  if (error?.path.includes('.volumes[') === true && RELATIVE_PATH.test(lines[error.line - 1] ?? '')) {
    const message = 'a template cannot mount a relative path; use a named volume or an absolute path';
    return describe({ ...error, message });
  }
  return error && describe(error);
}

function describe({ line, path, message }: Diagnostic): string {
  return `line ${String(line)}: ${path === '' ? '' : `${path}: `}${message}`;
}
