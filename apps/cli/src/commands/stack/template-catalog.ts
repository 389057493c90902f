import type { TemplateRepositoryView } from '@skep/contract';
import { SwarmError, closest, didYouMean, errorMessage } from '@skep/kernel';
import { TEMPLATE_CATEGORIES } from '@skep/model/template-categories';
import { TEMPLATES, isGenerated, searchTemplates, templateVersion, type Template } from '@skep/templates';

import { connect, resolveTarget, type Connection, type GlobalOptions } from '../../connection/connection.ts';
import { note, noteWarnings, printList, printRaw, type ListOptions } from '../../terminal/output.ts';
import { sanitizeLine } from '../../terminal/sanitize.ts';
import { rootOf } from '../../usage/tree.ts';
import type { Command } from '../command.ts';
import { fetchFailures, listRepositories, registerRepositories } from './template-repositories.ts';

interface SearchOptions extends ListOptions {
  readonly category?: string;
}

/** Connects on demand, because built-in templates need neither a cluster nor a valid context. */
type Connect = () => Connection;

export function registerTemplate(program: Command): void {
  const template = program
    .command('template')
    .description('browse application templates for "swarm stack deploy --template"');
  const open: Connect = () => connect(resolveTarget(rootOf(template).opts<GlobalOptions>()));
  template
    .command('ls [query...]')
    .description('list or search templates')
    .examples(
      'swarm template ls',
      'swarm template ls --category database',
      'swarm template ls object storage',
    )
    .option('--category <name>', `list only one category: ${TEMPLATE_CATEGORIES.join(', ')}`)
    .listOptions('names')
    .action((words: readonly string[], options: SearchOptions) => list(open, words.join(' '), options));
  template
    .command('show <template>')
    .description('print the Compose file and the parameters of a template')
    .examples('swarm template show wordpress > compose.yaml', 'swarm template show team/wiki')
    .action(async (name: string) => {
      printRaw(sourceWithParameters(await resolveTemplate(open, name)));
    });
  registerRepositories(template);
}

/** Returns the templates of all repositories, and warns about those that are missing. */
async function repositoryTemplates(open: Connect): Promise<readonly Template[]> {
  try {
    const repositories = await listRepositories(open());
    for (const repository of repositories) {
      const { name, problems } = repository;
      const skipped = `template repository ${name} has invalid files; see "swarm template repo ls"`;
      noteWarnings([...fetchFailures(repository), ...(problems.length === 0 ? [] : [skipped])]);
    }
    return repositories.flatMap(({ templates }) => templates);
  } catch (error) {
    noteWarnings([`only built-in templates are available: ${errorMessage(error)}`]);
    return [];
  }
}

async function list(open: Connect, query: string, options: SearchOptions): Promise<void> {
  const category = TEMPLATE_CATEGORIES.find((each) => each === options.category);
  if (options.category !== undefined && category === undefined) {
    const remedy =
      didYouMean(closest(options.category, TEMPLATE_CATEGORIES)) ??
      `use one of ${TEMPLATE_CATEGORIES.join(', ')}`;
    throw new SwarmError('invalid_argument', `unknown category "${options.category}"; ${remedy}`);
  }
  const all = [...TEMPLATES, ...(await repositoryTemplates(open))];
  const items = searchTemplates(all, { query, category }).map((template) => ({
    ...template,
    version: templateVersion(template),
  }));
  if (items.length === 0 && options.format === 'table' && options.quiet !== true) {
    note('No templates match. List all with: swarm template ls');
    return;
  }
  printList<Template>(
    {
      items,
      header: ['NAME', 'APPLICATION', 'CATEGORY', 'VERSION', 'DESCRIPTION'],
      row: (item) => [item.name, item.title, item.category, item.version ?? '', item.about.en],
      id: ({ name }) => name,
    },
    options,
  );
}

/** @throws SwarmError `not_found`, with a suggestion. */
export function findTemplate(name: string, templates: readonly Template[] = TEMPLATES): Template {
  const found = templates.find((template) => template.name === name);
  if (found === undefined) {
    const names = templates.map((template) => template.name);
    const qualified = names.filter((each) => each.endsWith(`/${name}`));
    const remedy = didYouMean(qualified) ?? didYouMean(closest(name, names));
    throw new SwarmError('not_found', `template "${name}" not found; ${remedy ?? 'see "swarm template ls"'}`);
  }
  return found;
}

/** Finds a built-in template, or `REPOSITORY/NAME` in the cluster's repositories. */
export async function resolveTemplate(open: Connect, name: string): Promise<Template> {
  if (!name.includes('/')) {
    const builtIn = TEMPLATES.find((template) => template.name === name);
    // The repositories only serve the suggestion.
    return builtIn ?? findTemplate(name, [...TEMPLATES, ...(await repositoryTemplates(open))]);
  }
  const repositories = await listRepositories(open());
  const all = repositories.flatMap(({ templates }) => templates);
  const repository = repositories.find((each) => name.startsWith(`${each.name}/`));
  if (repository !== undefined) {
    const reason = all.some((each) => each.name === name) ? undefined : whyUnavailable(repository, name);
    if (reason !== undefined) {
      throw new SwarmError('failed_precondition', reason);
    }
    noteWarnings(fetchFailures(repository));
  }
  return findTemplate(name, all);
}

function whyUnavailable(repository: TemplateRepositoryView, name: string): string | undefined {
  const base = name.slice(repository.name.length + 1);
  const depth = (repository.path ?? '').split('/').filter((part) => part !== '' && part !== '.').length;
  const problem = repository.problems.find(
    ({ file }) => file.split('/')[depth]?.replace(/\.ya?ml$/, '') === base,
  );
  return problem === undefined
    ? fetchFailures(repository)[0]
    : sanitizeLine(`template "${name}" is invalid: ${problem.file}: ${problem.message}`);
}

function sourceWithParameters(template: Template): string {
  const { title, about, questions, source, withDomain } = template;
  const lines = questions.map((parameter) => {
    const { name, ask, fallback, example, isOptional } = parameter;
    const value = fallback ?? (isGenerated(parameter) ? 'generated' : (example ?? ''));
    const remark = value === '' && isOptional === true ? 'optional' : value;
    return `#   ${name}${ask.en === name ? '' : `: ${ask.en}`}${remark === '' ? '' : ` (${remark})`}`;
  });
  if (template.sourceWithPort !== undefined) {
    lines.push(`# With a published port: swarm stack deploy --template ${template.name} -e PORT=... STACK`);
  }
  if (withDomain !== undefined) {
    const { name, example = '' } = withDomain.parameter;
    lines.push(`# With a domain: swarm stack deploy --template ${template.name} -e ${name}=${example} STACK`);
  }
  return [...[`# ${about.en === '' ? title : about.en}`, ...lines].map(sanitizeLine), source].join('\n');
}
