import { Lexer, isScalar } from 'yaml';

import { Budget } from '@skep/kernel/budget';
import { UNCHANGED } from '@skep/model/unchanged';

import type { Finding } from '../diagnostics/diagnostics.ts';
import { HOME, IMPLICIT_VARIABLES } from '../text/builtin-variables.ts';
import { interpolate, type VariableNames, type Variables } from '../tree/interpolate.ts';
import { aliasTargets, valuesUnder } from '../tree/yaml-nodes.ts';
import { YamlText } from '../tree/yaml-text.ts';
import { LEXER_MARKERS, SCALAR_MARKER } from '../tree/yaml-tokens.ts';

/** The Compose file and variables in the form that may be stored and shown, with secret values redacted. */
export interface StoredText {
  readonly source: string;
  readonly variables: Readonly<Record<string, string>>;
}

/**
 * Redacts the secrets from a Compose file that an older version stored. Invalid YAML cannot be redacted, so it is
 * discarded.
 */
export function withoutSecrets(text: string, variables: Variables = {}): StoredText {
  try {
    // A stored file must open whatever its size. Nothing is expanded here.
    const budget = new Budget(Infinity, '');
    const source = new YamlText(text, undefined, budget);
    if (source.syntaxErrors().length > 0) {
      return UNREADABLE;
    }
    const names: VariableNames = { open: new Set(IMPLICIT_VARIABLES), secret: new Set() };
    if (text.includes('~')) {
      names.open.add(HOME);
    }
    const findings: Finding[] = [];
    const trees = source.trees((finding) => void findings.push(finding));
    trees.forEach((tree) => interpolate(tree, { variables: {}, names, budget, report: () => undefined }));
    return findings.some(({ severity }) => severity === 'error')
      ? UNREADABLE
      : toStoredText(source, names, variables);
  } catch {
    return UNREADABLE;
  }
}

const UNREADABLE: StoredText = {
  source: '# this Compose file could not be parsed and was not stored\n',
  variables: {},
};

/** Replaces secret values with {@link UNCHANGED}, and drops the variables that the file does not use. */
export function toStoredText(
  source: YamlText,
  { open, secret }: VariableNames,
  variables: Variables,
): StoredText {
  const stored = Object.entries(variables).flatMap(([name, text]): [string, string][] => {
    if (open.has(name)) {
      return [[name, text]];
    }
    return secret.has(name) ? [[name, UNCHANGED]] : [];
  });
  return { source: redactSource(source), variables: Object.fromEntries(stored) };
}

const ONE_VARIABLE = /^\s*\$(?:\{[A-Za-z_]\w*\}|[A-Za-z_]\w*)\s*$/;

function redactSource({ text, documents }: YamlText): string {
  const ranges = new Map<number, number>();
  const secretValues = new Set<string>();
  for (const document of documents) {
    const targets = aliasTargets(document);
    const payloads = valuesUnder(targets, document.contents, 'secrets').flatMap((secrets) =>
      valuesUnder(targets, secrets),
    );
    for (const content of payloads.flatMap((payload) => valuesUnder(targets, payload, 'content'))) {
      if (isScalar(content) && content.range && !ONE_VARIABLE.test(String(content.value))) {
        ranges.set(content.range[0], content.range[1]);
        secretValues.add(String(content.value).trim());
      }
    }
  }
  let position = 0;
  let out = '';
  for (const [start, end] of [...ranges].sort(([a], [b]) => a - b)) {
    const isBlock = text.slice(start, end).endsWith('\n');
    out += text.slice(position, start) + UNCHANGED + (isBlock ? '\n' : '');
    position = end;
  }
  return redactComments(out + text.slice(position), secretValues);
}

/** Redacts comments too, because users comment out old secrets or repeat them in a comment. */
function redactComments(text: string, secretValues: ReadonlySet<string>): string {
  if (!text.includes('#')) {
    return text;
  }
  let out = '';
  let before = '';
  for (const lexeme of new Lexer().lex(text)) {
    const isComment = lexeme.startsWith('#') && before !== SCALAR_MARKER;
    before = lexeme;
    if (!LEXER_MARKERS.has(lexeme)) {
      out += isComment ? redactComment(lexeme, secretValues) : lexeme;
    }
  }
  return out;
}

function redactComment(comment: string, secretValues: ReadonlySet<string>): string {
  const content = /\bcontent:\s/.exec(comment);
  const truncated = content === null ? comment : `${comment.slice(0, content.index)}content: ${UNCHANGED}`;
  return truncated
    .split(/(\s+)/)
    .map((word) =>
      secretValues.has(word) || secretValues.has(word.replace(/^["']|["']$/g, '')) ? UNCHANGED : word,
    )
    .join('');
}
