import { compileTemplate, splitCertificates } from '@skep/kernel';
import type { WorstCase } from '@skep/kernel/testing';

import { expandTemplate, payloadTemplate, type TemplateContext } from '../base/task-template.ts';

const LABELS = Object.fromEntries(Array.from({ length: 5000 }, (_, index) => [`label${index}`, 'a']));

export const newContext = (): TemplateContext => ({
  Service: { ID: 's', Name: 'web', Labels: LABELS },
  Node: { ID: 'n', Hostname: 'host', Platform: { Architecture: 'x86_64', OS: 'linux' } },
  Task: { ID: 't', Name: 'web.1', Slot: '1' },
});

/** Sets `$x` to about 1 MB. The next line is line 2. */
const LARGE = '{{$x := printf "%1000s" ""}}{{range 10}}{{$x = print $x $x}}{{end}}\n';

/** Renders a config `count` times for one task. */
function config(text: string, count = 1): string {
  const [context, template] = [newContext(), payloadTemplate(new TextEncoder().encode(text), 'config')];
  return `${Array.from({ length: count }, () => template(context).length).join()} bytes`;
}

function fields(text: string, count = 1): string {
  const context = newContext();
  return `${Array.from({ length: count }, () => expandTemplate(text, context, 'env').length).join()} characters`;
}

const TOO_LONG = /^config, line 2: output is too long/;
const TOO_MUCH = /^config, line 2: too much text/;

export const WORST_CASES: Readonly<Record<string, WorstCase>> = {
  'a large value in a loop': {
    run: () => config(`${LARGE}{{range 100000}}{{$y := upper $x}}{{end}}`),
    expected: TOO_MUCH,
  },
  'many large variables': {
    isSlow: true,
    run: () => config(LARGE + '{{$y := split $x ""}}'.repeat(1000)),
    expected: TOO_MUCH,
  },
  'many large arguments': { run: () => config(`${LARGE}{{print ${'$x '.repeat(500)}}}`), expected: TOO_LONG },
  'a large separator': { run: () => config(`${LARGE}{{join $x ${'1 '.repeat(500)}}}`), expected: TOO_LONG },
  'a large separator of a list': {
    run: () => compileTemplate(`${LARGE}{{join (split (slice $x 0 500) "") $x}}`, { what: 'config' })({}),
    expected: TOO_LONG,
  },
  'much padding': { run: () => config(`\n{{printf "${'%999s'.repeat(200_000)}"}}`), expected: TOO_LONG },
  'a long printf flag': {
    run: () => config(`{{printf "%${'0'.repeat(500_000)}"}}`),
    expected: /^500001 bytes/,
  },
  'missing labels': {
    isSlow: true,
    run: () => config('\n{{range 100000}}{{$.Service.Labels.no}}{{end}}'),
    expected: TOO_MUCH,
  },
  'deep blocks': {
    run: () =>
      config(`${'{{if 1}}'.repeat(500)}\n{{range 200000}}{{$y := $}}{{end}}${'{{end}}'.repeat(500)}`),
    expected: /^config, line 2: too many evaluation steps/,
  },
  'deep parentheses': {
    run: () => config(`\n{{${'('.repeat(200_000)}1${')'.repeat(200_000)}}}`),
    expected: /^config, line 2: .* nested/,
  },
  'unclosed comments': {
    run: () => config(`\n{{${'/* '.repeat(300_000)}`),
    expected: /^config, line 2: unclosed action/,
  },
  'unclosed strings': {
    run: () => config(`\n{{${'"\\'.repeat(400_000)}`),
    expected: /^config, line 2: unclosed action/,
  },
  'many configs of one task': {
    run: () => config(`${LARGE}{{$x}}{{$x}}{{$x}}`, 512),
    expected: /^config, line \d: too much text/,
  },
  'unclosed actions in a field': { run: () => fields('{{'.repeat(250_000)), expected: /^500000 characters/ },
  'a loop in a field': {
    run: () => fields('{{range 20000}}{{end}}'),
    expected: /^env: too many evaluation steps/,
  },
  'loops in many fields': {
    run: () => fields('{{range 9000}}{{end}}', 4096),
    expected: /^env: too many evaluation steps/,
  },
  'unclosed certificates': {
    run: () => `${splitCertificates('-----BEGIN CERTIFICATE-----a'.repeat(100_000)).length} certificates`,
    expected: /^0 certificates/,
  },
  'ordinary: a config of 1 MB with 10,000 fields': {
    run: () => config(`${'a'.repeat(80)}{{.Node.Hostname}}\n`.repeat(10_000)),
    expected: /^850000 bytes/,
  },
  'ordinary: a field with 5,000 escaped braces': {
    run: () => fields('{{"{{"}} .a }}'.repeat(5000)),
    expected: /^40000 characters/,
  },
};
