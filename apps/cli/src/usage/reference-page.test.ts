import { readFileSync, writeFileSync } from 'node:fs';

import type { Command, Option } from 'commander';
import { expect, test } from 'vitest';

import { ERROR_MAPPINGS } from '@skep/kernel';

import { createProgram } from '../program.ts';
import { EXAMPLES } from '../testing/examples.ts';
import { CONNECTION_VARIABLES, EXIT_CODES } from './general-help.ts';
import { pathOf, visibleCommands, visibleOptions } from './tree.ts';

const UPDATE = 'UPDATE_GOLDEN=1 npx vitest run apps/cli/src/usage/reference-page.test.ts';

const INTRODUCTION = `# CLI reference

<!-- Generated from apps/cli/src. To update: ${UPDATE} -->

\`\`\`sh
swarm [global options] <command> [options] [arguments]
swarm service create --help
\`\`\`

See [global options](#global-options), [environment variables](#environment-variables), [contexts](#contexts),
[output formats](#output-formats), [waiting](#waiting) and [exit codes](#exit-codes).`;

const GLOBAL_OPTIONS = `Global options go before the command, as in \`swarm --context production service ls\`.

Options without a value also accept \`=true\` and \`=false\`, as in \`swarm service update --read-only=false web\`. Options whose name starts with
\`--no-\` do not accept \`=false\`. Durations have a unit (\`30s\`, \`5m\`, \`1h30m\`), and sizes can have one (\`512m\`, \`4g\`).
\`list\` is an alias of \`ls\`, and \`remove\` is an alias of \`rm\`.`;

const OTHER_VARIABLES = [
  [
    '`XDG_CACHE_HOME`',
    'Base directory of the compiled code in `skep`, which speeds up the start and is safe to delete (default: `~/.cache`)',
  ],
  ['`XDG_CONFIG_HOME`', 'Base directory of the contexts file (default: `~/.config`)'],
  [
    '`XDG_DATA_HOME`',
    'Base directory of [machines](../machine.md) (default: `~/.local/share`, or `%LOCALAPPDATA%` on Windows)',
  ],
  [
    '`LC_ALL`, `LC_MESSAGES`, `LANG`',
    'Language of diagnoses and events: English or French. Help and other output are in English',
  ],
  ['`NO_COLOR`, `FORCE_COLOR`', 'Disable or force coloured errors (default: coloured on a terminal)'],
];

const CONTEXTS = `A context stores the address of a cluster, an API token and the CA certificate.

\`\`\`sh
swarm login --user ada --name production https://10.0.0.1:8377   # create a context and make it current
swarm context ls
swarm --context default node ls                                  # use another context for one command
swarm context use default
\`\`\`

The CLI connects to the first of these that is set:

1. \`--host\`, then \`SKEP_HOST\`. No context is used, so the token and the CA certificate must come from options or variables.
2. The context named by \`--context\`, then by \`SKEP_CONTEXT\`.
3. The current context. The built-in context \`default\` is the local socket, \`/run/skep/skep.sock\`.

The project is that of \`--project\`, then of \`SKEP_PROJECT\`, then the one that \`swarm project use\` has stored in the context. A qualified name, such as
\`staging--shop\`, selects its own project. Commands for nodes and the cluster, such as \`swarm node ps\`, \`swarm doctor\` and \`swarm backup ls\`, cover all
projects unless \`--project\` is on the command line. \`swarm migrate\` works only in the default project.

Contexts are stored in \`~/.config/skep/contexts.json\`, which only its owner can read. Commands that act on one host, such as \`swarm init\`,
\`swarm info\`, \`swarm build\` and \`swarm image pull\`, require the local socket. Plain \`http://\` is accepted only for loopback addresses.`;

const OUTPUT_FORMATS = `\`\`\`sh
swarm service ls --quiet                                   # one ID per line
swarm service ls --format json
swarm service ls --format '{{.Name}} {{.Replicas}}'        # Go template
swarm service ls --format 'table {{.Name}}\\t{{.Image}}'    # table with selected columns
\`\`\`

In a template for a list, each column is a field: \`DESIRED STATE\` is \`.DesiredState\`. The fields of the JSON output are also available.
Field names are case-insensitive. Results go to stdout; progress and errors go to stderr.`;

const WAITING = `Commands that change services wait for the result of their [deployment](../deployments.md#waiting), or until the services have their replicas. If a service fails,
the command prints the reason and the remedy, and exits with a non-zero code. \`--detach\` returns as soon as the managers accept the change.

Without \`--timeout\`, the managers end the wait at the deadline of the service: by default, after 10 minutes without progress. Running jobs and volume
transfers have no deadline. A timeout or Ctrl+C ends only the wait: the change continues.`;

const EXIT_CODE_NOTES = `- \`swarm exec\` and \`swarm machine ssh\` exit with the code of the command that they run.
- \`swarm doctor\` exits with 1 if a check fails, \`swarm secret compare\` if the values differ, and \`swarm image push\` if a node fails.
- \`swarm stack plan\` exits with 2 if the plan has blockers.`;

/** The parts of a help text that are code: quoted commands, options, templates, variables, URLs, paths and `key=value`. */
const CODE =
  /"([^"]+)"|'(\{\{[^']+)'|(?<=^|[\s(])(--[a-z][\w-]*|\{\{\S+\}\}|[A-Z]+_[A-Z_]+|[^\s(]*(?:=|:\/\/|@)\S*[^\s,;:)]|\/[\w/]+)/g;

function markdown(text: string): string {
  return text.replace(
    CODE,
    (word, quoted?: string, template?: string) => `\`${quoted ?? template ?? word}\``,
  );
}

function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [header, header.map(() => '---'), ...rows].map(line).join('\n');
}

/** Moves a `(default: ...)` at the end of the help into the second column. */
function optionRow({ flags, description, defaultValue, mandatory }: Option): string[] {
  const [suffix = '', repeatable, stated] = / \((repeatable; )?default: (.*)\)$/.exec(description) ?? [];
  const text =
    description.slice(0, description.length - suffix.length) +
    (repeatable === undefined ? '' : ' (repeatable)');
  const fallback = stated ?? (typeof defaultValue === 'string' ? defaultValue : '');
  return [`\`${flags}\``, mandatory ? '**required**' : markdown(fallback), markdown(capitalize(text))];
}

function optionTable(command: Command): string[] {
  const rows = visibleOptions(command).map(optionRow);
  if (rows.length === 0) {
    return [];
  }
  return rows.some(([, fallback]) => fallback !== '')
    ? [table(['Option', 'Default', 'Description'], rows)]
    : [
        table(
          ['Option', 'Description'],
          rows.map((row) => row.toSpliced(1, 1)),
        ),
      ];
}

function commandTable(parent: Command): string[] {
  const rows = visibleCommands(parent).map((command) => [
    `[\`swarm ${pathOf(command)}\`](#swarm-${pathOf(command).replaceAll(' ', '-')})`,
    markdown(capitalize(command.description())),
  ]);
  return rows.length === 0 ? [] : [table(['Command', 'Description'], rows)];
}

/** Whether a command only groups subcommands. */
function isGroup({ commands, registeredArguments }: Command): boolean {
  return commands.length > 0 && registeredArguments.length === 0;
}

function usageOf(command: Command): string {
  const options = visibleOptions(command).length === 0 ? '' : '[options]';
  const usage = command
    .usage()
    .replace('[options]', options)
    .replace(/ \[command\](?= )/, '');
  return `swarm ${pathOf(command)} ${usage.trim()}`.trim();
}

function commandSection(command: Command): string[] {
  const path = pathOf(command);
  const examples = EXAMPLES[path];
  return [
    `${path.includes(' ') ? '###' : '##'} swarm ${path}`,
    `${markdown(capitalize(command.description()))}.`,
    ...(isGroup(command) ? [] : [`Usage: \`${usageOf(command)}\``]),
    ...(examples === undefined ? [] : [['```sh', ...examples, '```'].join('\n')]),
    ...optionTable(command),
    ...commandTable(command),
  ];
}

function commandsBelow(parent: Command): Command[] {
  return visibleCommands(parent).flatMap((command) => [command, ...commandsBelow(command)]);
}

function renderPage(program: Command): string {
  const variables = CONNECTION_VARIABLES.map(([name, meaning]) => [
    `\`${name}\``,
    markdown(capitalize(meaning)),
  ]);
  const sections = [
    INTRODUCTION,
    ...commandTable(program),
    '## Global options',
    ...optionTable(program),
    GLOBAL_OPTIONS,
    '## Environment variables',
    'An option overrides its variable, and a variable overrides the context.',
    table(['Variable', 'Description'], [...variables, ...OTHER_VARIABLES]),
    '## Contexts',
    CONTEXTS,
    '## Output formats',
    OUTPUT_FORMATS,
    '## Waiting',
    WAITING,
    '## Exit codes',
    table(
      ['Code', 'Meaning'],
      EXIT_CODES.map(([code, meaning]) => [code, capitalize(meaning)]),
    ),
    EXIT_CODE_NOTES,
    ...commandsBelow(program).flatMap(commandSection),
  ];
  return `${sections.join('\n\n')}\n`;
}

test('docs/reference/cli.md matches the command tree', () => {
  const path = new URL('../../../../docs/reference/cli.md', import.meta.url);
  const page = renderPage(createProgram());
  if (process.env['UPDATE_GOLDEN'] === '1') {
    writeFileSync(path, page);
  }
  expect(readFileSync(path, 'utf8'), `run ${UPDATE}`).toBe(page);
});

test('every command has an example', () => {
  const paths = commandsBelow(createProgram())
    .filter((command) => !isGroup(command))
    .map(pathOf);
  expect(Object.keys(EXAMPLES).sort()).toEqual(paths.sort());
});

test('every exit code is documented', () => {
  const codes = Object.values(ERROR_MAPPINGS).map(({ exitCode }) => String(exitCode));
  expect(new Set(EXIT_CODES.map(([code]) => code))).toEqual(new Set(['0', ...codes]));
});
