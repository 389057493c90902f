import { randomBytes } from 'node:crypto';

import { isCancel, text as askText } from '@clack/prompts';
import type { Command } from 'commander';

import { SwarmError, closest } from '@skep/kernel';
import {
  TEMPLATES,
  defaultValues,
  defaultDataNode,
  missingParameters,
  type TemplateParameter,
  type Template,
} from '@skep/templates';

import type { Connection } from '../connection/connection.ts';
import { note, printRaw, printList, type ListOptions } from '../output.ts';
import { addListOptions } from '../run.ts';
import { flaggedVariables, type FileOptions } from './stack-input.ts';

export interface TemplateOptions {
  readonly template?: string;
}

type Values = Readonly<Record<string, string>>;

/** Registers `swarm template`. */
export function registerTemplate(program: Command): void {
  const template = program
    .command('template')
    .description('browse application templates for "swarm stack deploy --template"');
  addListOptions(template.command('ls').description('list templates'), 'names').action(
    (options: ListOptions) => {
      printList<Template>(
        {
          items: TEMPLATES,
          header: ['NAME', 'APPLICATION', 'DESCRIPTION'],
          row: ({ name, title, about }) => [name, title, about.en],
          id: ({ name }) => name,
          // Template field of 0.2.0.
          fields: ({ title }) => ({ Program: title }),
        },
        options,
      );
    },
  );
  template
    .command('show <template>')
    .description('print the Compose file and the parameters of a template')
    .action((name: string) => {
      printRaw(withQuestions(findTemplate(name)));
    });
}

export function findTemplate(name: string): Template {
  const found = TEMPLATES.find((template) => template.name === name);
  if (found === undefined) {
    const near = closest(
      name,
      TEMPLATES.map((template) => template.name),
    );
    const remedy = near.length === 0 ? 'see "swarm template ls"' : `did you mean ${near.join(' or ')}?`;
    throw new SwarmError('not_found', `template "${name}" not found; ${remedy}`);
  }
  return found;
}

function withQuestions({ about, questions, source }: Template): string {
  const lines = questions.map(({ name, ask, kind, fallback, example }) => {
    const value = fallback ?? (kind === 'secret' || kind === 'password' ? 'generated' : (example ?? ''));
    return `#   ${name}: ${ask.en}${value === '' ? '' : ` (${value})`}`;
  });
  return `# ${about.en}\n${lines.join('\n')}\n${source}`;
}

export interface TemplateInput {
  readonly source: string;
  readonly variables: Record<string, string>;
  /** One line for each password that was generated for this deploy. */
  readonly told: readonly string[];
}

/**
 * Resolves a template and its parameters, or returns undefined without `--template`. An existing stack keeps its values
 * and secrets.
 * @throws SwarmError for conflicting flags, and for missing parameters without a terminal.
 */
export async function readTemplate(
  { client }: Connection,
  stack: string,
  options: TemplateOptions & FileOptions & { readonly git?: string },
): Promise<TemplateInput | undefined> {
  if (options.template === undefined) {
    return undefined;
  }
  if (options.composeFile !== undefined || options.git !== undefined) {
    throw new SwarmError('invalid_argument', '--template cannot be used with -c or --git');
  }
  const template = findTemplate(options.template);
  const [nodes, stacks] = [await client.call('listNodes', {}), await client.call('listStacks', {})];
  const isThere = stacks.items.some(({ name }) => name === stack);
  const former = isThere
    ? ((await client.call('getStackSource', { params: { stack } })).variables ?? {})
    : {};
  const made = defaultValues(template, { node: defaultDataNode(nodes.items), randomBytes });
  const known = answersOf(template, { made, former, given: flaggedVariables(options) });
  const variables = { ...known, ...(await askFor(missingParameters(template, known))) };
  const told = template.questions
    .filter(({ name, kind }) => kind === 'password' && variables[name] === made[name])
    .map(({ name, ask }) => `${ask.en}: ${variables[name] ?? ''}`);
  return { source: template.source, variables, told };
}

/** Merges parameter values. Flags override the stack's current values, which override the defaults. */
export function answersOf(
  { questions }: Template,
  { made, former, given }: { readonly made: Values; readonly former: Values; readonly given: Values },
): Record<string, string> {
  const names = new Set(questions.map(({ name }) => name));
  const kept = Object.entries(former).filter(([name]) => names.has(name));
  return { ...made, ...Object.fromEntries(kept), ...given };
}

async function askFor(questions: readonly TemplateParameter[]): Promise<Values> {
  if (questions.length > 0 && !process.stdin.isTTY) {
    const lines = questions.map(({ name, ask, example }) => `-e ${name}=${example ?? '...'}: ${ask.en}`);
    throw new SwarmError(
      'invalid_argument',
      `required template parameters are missing:\n${lines.join('\n')}`,
    );
  }
  const answers: [string, string][] = [];
  for (const { name, ask, example } of questions) {
    const answer = await askText({
      message: ask.en,
      ...(example === undefined ? {} : { placeholder: example }),
      validate: (value) => ((value ?? '').trim() === '' ? 'a value is required' : undefined),
    });
    if (isCancel(answer)) {
      throw new SwarmError('cancelled', 'nothing was deployed');
    }
    answers.push([name, answer.trim()]);
  }
  return Object.fromEntries(answers);
}

/** Prints generated passwords once, because a secret cannot be read back. */
export function tellMade({ told }: TemplateInput): void {
  told.forEach((line) => {
    note(line);
  });
}
