import { randomBytes } from 'node:crypto';

import { isCancel, text as promptText } from '@clack/prompts';

import { SwarmError, closest } from '@skep/kernel';
import {
  DOMAIN_VARIABLE,
  TEMPLATES,
  defaultValues,
  defaultDataNode,
  isValidDomain,
  missingParameters,
  selectVariant,
  type TemplateParameter,
  type Template,
} from '@skep/templates';

import type { Connection } from '../../connection/connection.ts';
import { printRaw, printList, type ListOptions } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { variablesFromFlags, type FileOptions } from './input.ts';

export interface TemplateOptions {
  readonly template?: string;
}

type Values = Readonly<Record<string, string>>;

export function registerTemplate(program: Command): void {
  const template = program
    .command('template')
    .description('browse application templates for "swarm stack deploy --template"');
  template
    .command('ls')
    .description('list templates')
    .examples('swarm template ls')
    .listOptions('names')
    .action((options: ListOptions) => {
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
    });
  template
    .command('show <template>')
    .description('print the Compose file and the parameters of a template')
    .examples('swarm template show wordpress > compose.yaml')
    .action((name: string) => {
      printRaw(sourceWithParameters(findTemplate(name)));
    });
}

export function findTemplate(name: string): Template {
  const found = TEMPLATES.find((template) => template.name === name);
  if (found === undefined) {
    const similar = closest(
      name,
      TEMPLATES.map((template) => template.name),
    );
    const remedy = similar.length === 0 ? 'see "swarm template ls"' : `did you mean ${similar.join(' or ')}?`;
    throw new SwarmError('not_found', `template "${name}" not found; ${remedy}`);
  }
  return found;
}

function sourceWithParameters(template: Template): string {
  const { about, questions, source, withDomain } = template;
  const lines = questions.map(({ name, ask, kind, fallback, example }) => {
    const value = fallback ?? (kind === 'secret' || kind === 'password' ? 'generated' : (example ?? ''));
    return `#   ${name}: ${ask.en}${value === '' ? '' : ` (${value})`}`;
  });
  if (withDomain !== undefined) {
    const { name, example = '' } = withDomain.parameter;
    lines.push(`# With a domain: swarm stack deploy --template ${template.name} -e ${name}=${example} STACK`);
  }
  return `# ${about.en}\n${lines.join('\n')}\n${source}`;
}

export interface TemplateInput {
  readonly source: string;
  readonly variables: Record<string, string>;
  /** One line for each password that was generated for this deploy. */
  readonly generatedPasswords: readonly string[];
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
  const exists = stacks.items.some(({ name }) => name === stack);
  const current = exists
    ? ((await client.call('getStackSource', { params: { stack } })).variables ?? {})
    : {};
  const defaults = defaultValues(template, { node: defaultDataNode(nodes.items), randomBytes });
  const flags = variablesFromFlags(options);
  const prompted =
    process.stdin.isTTY && !exists ? await promptParameters(domainToPrompt(template, flags)) : {};
  const values = mergeParameters(template, { defaults, current, flags: { ...flags, ...prompted } });
  const variant = variantOf(template, values);
  const variables = { ...values, ...(await promptParameters(missingParameters(variant, values))) };
  const generatedPasswords = template.questions
    .filter(({ name, kind }) => kind === 'password' && variables[name] === defaults[name])
    .map(({ name, ask }) => `${ask.en}: ${variables[name] ?? ''}`);
  return { source: variant.source, variables, generatedPasswords };
}

const DOMAIN_RULE = 'use one host name, such as app.example.com';

/** Selects the variant of a template. @throws SwarmError if the domain is not a host name. */
export function variantOf(template: Template, values: Values): Template {
  const domain = values[DOMAIN_VARIABLE] ?? '';
  if (domain !== '' && template.withDomain === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `template "${template.name}" has no parameter ${DOMAIN_VARIABLE}; see "swarm template show ${template.name}"`,
    );
  }
  if (!isValidDomain(domain)) {
    throw new SwarmError('invalid_argument', `invalid ${DOMAIN_VARIABLE} "${domain}"; ${DOMAIN_RULE}`);
  }
  return selectVariant(template, values);
}

/** Returns the domain parameter, unless the flags set it or a parameter that it would replace. */
export function domainToPrompt(
  { questions, withDomain }: Template,
  flags: Values,
): readonly TemplateParameter[] {
  if (withDomain === undefined) {
    return [];
  }
  const replaced = questions.filter((parameter) => !withDomain.questions.includes(parameter));
  return [withDomain.parameter, ...replaced].some(({ name }) => name in flags) ? [] : [withDomain.parameter];
}

/** Merges parameter values. Flags override the stack's current values, which override the defaults. */
export function mergeParameters(
  { questions, withDomain }: Template,
  {
    defaults,
    current,
    flags,
  }: { readonly defaults: Values; readonly current: Values; readonly flags: Values },
): Record<string, string> {
  const names = new Set([withDomain?.parameter, ...questions].map((parameter) => parameter?.name));
  const retained = Object.entries(current).filter(([name]) => names.has(name));
  return { ...defaults, ...Object.fromEntries(retained), ...flags };
}

async function promptParameters(parameters: readonly TemplateParameter[]): Promise<Values> {
  if (parameters.length > 0 && !process.stdin.isTTY) {
    const lines = parameters.map(({ name, ask, example }) => `-e ${name}=${example ?? '...'}: ${ask.en}`);
    throw new SwarmError(
      'invalid_argument',
      `required template parameters are missing:\n${lines.join('\n')}`,
    );
  }
  const entries: [string, string][] = [];
  for (const { name, kind, ask, example } of parameters) {
    const response = await promptText({
      message: ask.en,
      ...(example === undefined ? {} : { placeholder: example }),
      validate: (value = '') => {
        if (kind === 'domain') {
          return isValidDomain(value.trim()) ? undefined : DOMAIN_RULE;
        }
        return value.trim() === '' ? 'a value is required' : undefined;
      },
    });
    if (isCancel(response)) {
      throw new SwarmError('cancelled', 'nothing was deployed');
    }
    entries.push([name, response.trim()]);
  }
  return Object.fromEntries(entries);
}
