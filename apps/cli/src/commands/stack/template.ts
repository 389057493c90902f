import { randomBytes } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { isCancel, password as promptPassword, text as promptText } from '@clack/prompts';

import { parseStack } from '@skep/compose';
import { removeTreeSync } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';
import { UNCHANGED } from '@skep/model/unchanged';
import {
  DOMAIN_VARIABLE,
  defaultValues,
  earlierData,
  isGenerated,
  defaultDataNode,
  isValidDomain,
  missingParameters,
  selectVariant,
  type TemplateParameter,
  type Template,
} from '@skep/templates';

import type { Connection } from '../../connection/connection.ts';
import { ignoreDenied } from '../../connection/errors.ts';
import { sanitizeLine } from '../../terminal/sanitize.ts';
import { readPlacements } from '../volume/placements.ts';
import { variablesFromFlags, type FileOptions, type StackInput } from './input.ts';
import { resolveTemplate } from './template-catalog.ts';

export interface TemplateOptions {
  readonly template?: string;
}

type Values = Readonly<Record<string, string>>;

export interface TemplateInput extends StackInput {
  /** One line for each password that was generated for this deploy. */
  readonly generatedPasswords: readonly string[];
}

/**
 * Resolves a template and its parameters, or returns undefined without `--template`. An existing stack keeps its values
 * and secrets.
 * @throws SwarmError for conflicting flags, and for missing parameters without a terminal.
 */
export async function readTemplate(
  connection: Connection,
  stack: string,
  options: TemplateOptions & FileOptions & { readonly git?: string },
): Promise<TemplateInput | undefined> {
  if (options.template === undefined) {
    return undefined;
  }
  if (options.composeFile !== undefined || options.git !== undefined) {
    throw new SwarmError('invalid_argument', '--template cannot be used with -c or --git');
  }
  const { client } = connection;
  const template = await resolveTemplate(() => connection, options.template);
  const nodes = await client.call('listNodes', {}).catch(ignoreDenied);
  const stacks = await client.call('listStacks', {});
  const exists = stacks.items.some(({ name }) => name === stack);
  const flags = variablesFromFlags(options);
  const current = exists
    ? ((await client.call('getStackSource', { params: { stack } })).variables ?? {})
    : await keptSecrets(
        connection,
        stack,
        template.questions.filter((each) => isGenerated(each) && !(each.name in flags)),
      );
  const defaults = defaultValues(template, { node: defaultDataNode(nodes?.items ?? []), randomBytes });
  const prompted =
    process.stdin.isTTY && !exists ? await promptParameters(domainToPrompt(template, flags)) : {};
  const values = mergeParameters(template, { defaults, current, flags: { ...flags, ...prompted } });
  const variant = variantOf(template, values);
  const variables = { ...values, ...(await promptParameters(missingParameters(variant, values))) };
  const generatedPasswords = template.questions
    .filter(({ name, kind }) => kind === 'password' && variables[name] === defaults[name])
    .map(({ name, ask }) => `${ask.en}: ${variables[name] ?? ''}`);
  const builds = templateBuilds(variant, { name: stack, variables, isBuilding: options.build !== false });
  return { source: variant.source, variables, files: {}, warnings: [], ...builds, generatedPasswords };
}

/**
 * Returns the values that keep the secrets of a removed stack whose volumes remain.
 * @throws SwarmError `failed_precondition` if only the volumes remain.
 */
async function keptSecrets(
  { client }: Connection,
  stack: string,
  generated: readonly TemplateParameter[],
): Promise<Values> {
  if (generated.length === 0) {
    return {};
  }
  const copies = (await readPlacements(client).catch(ignoreDenied))?.items;
  const secrets = await client.call('listSecrets', { query: { stack } }).catch(ignoreDenied);
  const hasSecrets = (secrets?.items.length ?? 0) > 0;
  const { keepsSecrets, lockedVolumes } = earlierData(stack, { copies, hasSecrets });
  if (lockedVolumes.length > 0) {
    const flags = generated.map(({ name }) => `-e ${name}=...`).join(' ');
    throw new SwarmError(
      'failed_precondition',
      `an earlier stack ${stack} left data in ${lockedVolumes.join(', ')}, which new passwords would not open; pass the old values with ${flags}, remove the volumes with "swarm volume rm", or choose another name`,
    );
  }
  return keepsSecrets ? Object.fromEntries(generated.map(({ name }) => [name, UNCHANGED])) : {};
}

/** Returns the builds of a template. Their context is empty, so that no local file is sent to a node. */
export function templateBuilds(
  { source, buildsImage }: Template,
  stack: { readonly name: string; readonly variables: Values; readonly isBuilding: boolean },
): Pick<StackInput, 'folder' | 'builds' | 'builtNames'> {
  const result = buildsImage && parseStack({ ...stack, text: source });
  // The managers report an invalid parameter.
  if (result?.ok !== true) {
    return { folder: '.', builds: [], builtNames: new Map() };
  }
  const folder = mkdtempSync(join(tmpdir(), 'swarm-template-'));
  process.once('exit', () => removeTreeSync(folder));
  return { folder, builds: result.stack.builds, builtNames: result.stack.builtNames };
}

const DOMAIN_RULE = 'use one host name, such as app.example.com';

/** Selects the variant of a template. @throws SwarmError if the domain is not a host name. */
export function variantOf(template: Template, values: Values): Template {
  // In a template from a repository, the variable is an ordinary parameter.
  const isOrdinary = template.questions.some(({ name }) => name === DOMAIN_VARIABLE);
  const domain = isOrdinary ? '' : (values[DOMAIN_VARIABLE] ?? '');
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
  for (const { name, kind, ask, example, isSensitive } of parameters) {
    const prompt = isSensitive === true ? promptPassword : promptText;
    const response = await prompt({
      message: sanitizeLine(ask.en),
      ...(example === undefined ? {} : { placeholder: sanitizeLine(example) }),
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
